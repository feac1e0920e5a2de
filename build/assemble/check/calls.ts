/**
 * The programs that a file of a layer runs, read from its text: scripts, units, udev rules, PAM and sshd. In doubt a call
 * is left out, since a false alarm would refuse a good image. Pure.
 */
import type { LayerFile } from '../../../image-layers/layer.ts';
import { EXPANSION, readScript } from './shell-script.ts';
import { settingsIn } from './unit-files.ts';

/** A program, as a path or as a name to search for, and its arguments. */
export type Call = readonly [string, ...string[]];

const words = (text: string) => text.split(' ');

/** Of dash and bash. */
const BUILTINS = new Set([
  ...words(
    '. : [ alias break builtin cd command continue declare echo eval exec exit export false for getopts hash kill',
  ),
  ...words(
    'let local mapfile popd printf pushd pwd read readarray readonly return select set shift shopt source test',
  ),
  ...words('trap true type ulimit umask unset wait'),
]);
/** They run the command that follows their options. */
const WRAPPERS = new Set(words('command env exec nice nohup setpriv setsid systemd-run timeout xargs'));
/** Options of those that take no further word. Behind any other, the command is not looked for. */
const PASSED =
  /^(-*[\w-]+=.*|[\d.]+[smhd]?|--?|-[0r]|--(clear-groups|collect|foreground|no-run-if-empty|quiet|wait))$/s;
/** Filled while the system runs. */
const VOLATILE = /^\/(dev|home|proc|run|sys|tmp|var)\//;
/** They run with the functions and programs of an initramfs. */
const OF_INITRAMFS = /\/(initramfs-tools|dracut)\//;

export function callsOf({ path, text }: LayerFile): Call[] {
  if (OF_INITRAMFS.test(path)) return [];
  return rawCalls(path, text).filter(
    ([name]) => /^(\/[\w+./@-]+|\w[\w+.-]*)$/.test(name) && !VOLATILE.test(name),
  );
}

function rawCalls(path: string, text: string): Call[] {
  if (text.startsWith('#!')) {
    const first = text.slice(2).split('\n', 1).join().trim().split(/\s+/);
    return [...withInner(first), ...(first.some(isShell) ? inScript(text) : [])];
  }
  if (/\/systemd\/system\//.test(path)) return inUnit(text);
  const lines = text.replace(/^\s*#.*$/gm, '');
  const named =
    /(?:pam_exec\.so(?: +[^/\s]\S*)* +|^AuthorizedKeysCommand +|\b(?:RUN|PROGRAM)[+=]?=")(\/[^\s"]+)/gm;
  return [...lines.matchAll(named)].map(([, program = '']) => [program]);
}

function inUnit(text: string): Call[] {
  const settings = settingsIn(text, '');
  const tested = settings.filter(({ key }) => /^Unit\.Condition(PathExists|FileIsExecutable)$/.test(key));
  return settings
    .filter(({ key }) => /\.Exec(Condition|Reload|(Start|Stop)(Pre|Post)?)$/.test(key))
    .flatMap(({ value }) => {
      // Quoted as in a shell, but nothing else is special: systemd.service(5), "Command lines".
      const quoted = value.replace(/^[-+!:|@]+/, '').match(/'[^']*'|"(?:\\.|[^"\\])*"|\S+/g) ?? [];
      return withInner(quoted.map((word) => word.replace(/^(['"])(.*)\1$/, '$2').replaceAll('$$', '$')));
    })
    .filter(([name]) => !tested.some(({ value }) => value === name));
}

/** Without the programs whose presence the script tests. */
function inScript(text: string): Call[] {
  const { commands, functions } = readScript(text);
  const calls = commands.flatMap(withInner);
  const tested = calls.flatMap(([name, ...args]) => {
    if (name === 'type' || name === 'hash' || (name === 'command' && args[0] === '-v')) return args;
    return name === '[' || name === 'test' ? args.filter((_, at) => /^-[efx]$/.test(args[at - 1] ?? '')) : [];
  });
  // A library may define any name as a function; a file of the running system holds variables.
  const hasLibrary = calls.some(
    ([name, file = '']) => ['.', 'source'].includes(name) && /^\/(usr|lib)\//.test(file),
  );
  const isProgram = (name: string) =>
    !BUILTINS.has(name) && !functions.includes(name) && (name.startsWith('/') || !hasLibrary);
  return calls.filter(([name]) => isProgram(name) && !tested.includes(name));
}

/** A command, and those that it runs in turn. */
function withInner([name, ...args]: readonly string[]): Call[] {
  if (name === undefined) return [];
  const call: Call = [name, ...args];
  if (WRAPPERS.has(name.replace(/^.*\//, ''))) {
    const at = args.findIndex((word) => !PASSED.test(word));
    return at < 0 ? [call] : [call, ...withInner(args.slice(at))];
  }
  if (name === 'trap' && args.length > 1)
    return [call, ...readScript(args[0] ?? '').commands.flatMap(withInner)];
  const script = isShell(name) && /^-[a-z]*c$/.test(args[0] ?? '') ? args[1] : undefined;
  return script === undefined || script.includes(EXPANSION) ? [call] : [call, ...inScript(script)];
}

function isShell(name: string): boolean {
  return /(^|\/)(ba|da)?sh$/.test(name);
}
