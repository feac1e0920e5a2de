/**
 * Completion scripts. Each walks the typed words to a state, and looks up what may follow: `/token/create` for an
 * argument, `/token/create/-` for an option, `/token/create/--ttl` for its value.
 */
import { embeddedScript } from '../../../base/host/embedded.ts';
import type { CommandEntry } from './command-tree.ts';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

interface State {
  readonly keys: readonly string[];
  readonly words: readonly { readonly name: string; readonly summary: string }[];
  readonly files: boolean;
}

interface Table {
  readonly program: string;
  /** The program's name as part of a function's name. */
  readonly id: string;
  readonly commands: readonly string[];
  readonly withValue: readonly string[];
  readonly states: readonly State[];
}

export function completionScript(shell: Shell, program: string, tree: readonly CommandEntry[]): string {
  return { bash, zsh, fish }[shell](tableOf(program, tree));
}

function tableOf(program: string, tree: readonly CommandEntry[]): Table {
  const keyOf = (words: readonly string[]) => words.map((word) => `/${word}`).join('');
  const plain = (names: readonly string[]) => names.map((name) => ({ name, summary: '' }));
  const values = tree.flatMap(({ words, options, inherited }) =>
    [...options, ...inherited].flatMap(({ names, value }) => {
      const keys = names.map((name) => keyOf([...words, name]));
      return value === undefined ? [] : [{ keys, words: plain(value.choices), files: value.files }];
    }),
  );
  const others = tree.flatMap(({ words, commands, options, inherited, values: { choices, files } }) => [
    { keys: [keyOf(words)], words: [...commands, ...plain(choices)], files },
    {
      keys: [keyOf([...words, '-'])],
      words: [...options, ...inherited].flatMap(({ names, summary }) =>
        names.map((name) => ({ name, summary })),
      ),
      files: false,
    },
  ]);
  return {
    program,
    id: program.replaceAll('-', '_'),
    commands: tree.slice(1).map(({ words }) => keyOf(words)),
    withValue: values.flatMap(({ keys }) => keys),
    states: [...others, ...values].filter(({ words, files }) => files || words.length > 0),
  };
}

/** A template of completion/, with each `{{name}}` replaced. */
function filled(template: Shell | 'walk', values: Readonly<Record<string, string>>): string {
  const text = embeddedScript(`interface/cli/reference/completion/${template}.in`);
  return text.replace(/\{\{(\w+)\}\}/g, (whole, name: string) => values[name] ?? whole);
}

const quoted = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`;
const anyOf = (keys: readonly string[]) => keys.map(quoted).join(' | ');

/** The body of the loop over the typed words, for bash and zsh. What follows `--` is another program's. */
function walk({ commands, withValue }: Table): string {
  return filled('walk', { commands: anyOf(commands), withValue: anyOf(withValue) }).trimEnd();
}

/** Source: "Programmable Completion" in bash(1). */
function bash(table: Table): string {
  const cases = table.states.map(({ keys, words, files }) => {
    const names = quoted(words.map(({ name }) => name).join(' '));
    return `    ${anyOf(keys)}) words=${names}${files ? ' files=1' : ''} ;;`;
  });
  return filled('bash', { program: table.program, id: table.id, walk: walk(table), cases: cases.join('\n') });
}

/** For a folder of fpath, where the function needs the name of its file, or to be sourced. Source: zshcompsys(1). */
function zsh(table: Table): string {
  const cases = table.states.map(({ keys, words, files }) => {
    const offers = words.map(({ name, summary }) => quoted(summary === '' ? name : `${name}:${summary}`));
    return `    ${anyOf(keys)}) offers=(${offers.join(' ')})${files ? ' files=1' : ''} ;;`;
  });
  return filled('zsh', { program: table.program, walk: walk(table), cases: cases.join('\n') });
}

/** Source: "Writing your own completions" in fish-completions(1). */
function fish({ program, id, commands, withValue, states }: Table): string {
  const word = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`;
  const cases = states.map(({ keys, words, files }) => {
    const offers = words.map(({ name, summary }) => `"$before"${word(name)} ${word(summary)}`);
    return [
      `        case ${keys.map(word).join(' ')}`,
      ...(words.length > 0 ? [`            printf '%s\\t%s\\n' ${offers.join(' ')}`] : []),
      ...(files ? ['            printf \'%s\\n\' "$before"(__fish_complete_path "$current")'] : []),
    ].join('\n');
  });
  return filled('fish', {
    program,
    id,
    commands: commands.map(word).join(' '),
    withValue: withValue.map(word).join(' '),
    cases: cases.join('\n'),
  });
}
