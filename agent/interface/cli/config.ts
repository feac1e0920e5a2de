/** The commands that change settings. */
import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { readYaml } from '../../../settings/yaml.ts';
import { type Edit, edited, refuseConflicts, sharedValuesIn } from '../../base/config/edits.ts';
import { isShared } from '../../base/config/scope.ts';
import { changedBetween, only, type Values, yamlOf } from '../../base/config/values.ts';
import { AgentError, describeError, isExpected } from '../../base/errors.ts';
import { clock, files, terminal } from '../../base/host.ts';
import type { Done } from '../../cluster/engine/done.ts';
import { OFFER_LIMIT } from '../../node/seed/judge.ts';
import { localSettingsFile } from '../../node/seed/store.ts';
import { readAllSettings } from '../../node/status/settings-files.ts';
import { changeConfig, readConfig, undoConfig } from '../operations/config.ts';
import { type Context, call, type Options, tell } from './context.ts';

interface ChangeOptions extends Options {
  readonly local?: boolean;
}

const EDIT_HEAD = `# Settings of all nodes, in the format of node.yaml. Remove a line to unset it.
# node-agent config show lists the other settings.
`;
const QUIET_MS = 6_000;

/** Takes `SETTING=VALUE...`, or `SETTING VALUE` as git does. */
export async function configSet(
  context: Context,
  options: ChangeOptions,
  words: readonly string[],
): Promise<void> {
  const pairs = words.length === 2 && !words[0]?.includes('=') ? [words.join('=')] : words;
  const set = pairs.map((pair): [string, string] => {
    const at = pair.indexOf('=');
    if (at < 1)
      throw usage(
        'expected SETTING=VALUE',
        'quote a value that contains spaces; see node-agent config set --help',
      );
    return [pair.slice(0, at), pair.slice(at + 1)];
  });
  await change(context, options, { set });
}

export async function configUnset(
  context: Context,
  options: ChangeOptions,
  names: readonly string[],
): Promise<void> {
  await change(context, options, { unset: [...names] });
}

export async function configApply(
  context: Context,
  options: ChangeOptions,
  [file = '']: readonly string[],
): Promise<void> {
  await change(context, options, { replace: await valuesIn(file) });
}

/** An edit that is refused stays in its file. */
export async function configEdit(context: Context, options: Options): Promise<void> {
  const { id: base, values } = await call(context, readConfig);
  const before = only(values, isShared);
  const file = path.join(context.paths.run, `settings-${randomBytes(4).toString('hex')}.yaml`);
  await files.writeVolatile(file, `${EDIT_HEAD}${yamlOf(before)}`, 0o600);
  try {
    await change(context, options, { replace: await editUntilValid(context, file), base });
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    const { code, exit, message, evidence, fix } = error;
    const kept = [fix, `your edit is saved in ${file}`].filter(Boolean).join('; ');
    throw new AgentError({ code, exit, message, evidence, fix: kept, cause: error });
  }
  await files.remove(file);
}

export async function configUndo(
  context: Context,
  options: Options & { readonly to?: string },
): Promise<void> {
  if (options.to !== undefined && !/^\d{1,9}$/.test(options.to))
    throw usage('--to: expected the number of a revision', 'run node-agent config history');
  const to = options.to === undefined ? undefined : Number(options.to);
  await awaitNodes(context, options, call(context, undoConfig, { to, user: context.environment.SUDO_USER }));
}

async function change(
  context: Context,
  options: ChangeOptions,
  edit: Edit & { base?: string },
): Promise<void> {
  if (options.local) return tell(context, options, await changeLocal(context, edit));
  await awaitNodes(
    context,
    options,
    call(context, changeConfig, { ...edit, user: context.environment.SUDO_USER }),
  );
}

async function awaitNodes(context: Context, options: Options, work: Promise<Done>): Promise<void> {
  const cancel = clock.after(QUIET_MS, () => {
    if (!options.json) context.print('stderr', 'waiting for the nodes; Ctrl-C does not cancel the change\n');
  });
  tell(context, options, await work.finally(cancel));
}

/** Without the agent: an override may be what it needs to run. */
async function changeLocal({ paths, environment }: Context, edit: Edit): Promise<Done> {
  const file = localSettingsFile(paths.state);
  const found = edit.replace === undefined ? await files.readLimited(file, OFFER_LIMIT) : undefined;
  const { cluster: _, ...layers } = (await readAllSettings(paths, environment)).sources?.layers ?? {};
  const before = found === undefined ? (layers.local ?? {}) : sharedValuesIn(file, found.bytes);
  const after = edited(before, edit);
  refuseConflicts(layers, 'local', before, after);
  await files.needFolder(paths.state, 0o700);
  await files.writeDurable(file, yamlOf(after), 0o600);
  return { done: `this node overrides ${changedBetween({}, after).join(', ') || 'no setting'}` };
}

async function editUntilValid(context: Context, file: string): Promise<Values> {
  const { VISUAL, EDITOR } = context.environment;
  for (;;) {
    if (!terminal.runEditor(VISUAL || EDITOR, file))
      throw usage('the editor failed or is not installed', 'set EDITOR, or use node-agent config apply');
    try {
      return await valuesIn(file);
    } catch (error) {
      if (!isExpected(error, 'config.') || !terminal.isInteractive()) throw error;
      context.print('stderr', `${describeError(error)}\n`);
      if (!/^y/i.test(await terminal.askLine('Edit again? [y/N] '))) throw error;
    }
  }
}

async function valuesIn(file: string): Promise<Values> {
  const found = await files.readLinked(file, OFFER_LIMIT);
  if (found === undefined) throw usage(`file not found: ${file}`, 'pass a file in the format of node.yaml');
  // A failed redirection must not unset everything.
  if (readYaml(found.bytes).empty)
    throw usage(`${file} is empty`, 'to unset all settings, write only this line: version: 1');
  return sharedValuesIn(file, found.bytes);
}

function usage(message: string, fix: string): AgentError {
  return new AgentError({ code: 'usage', exit: 'usage', message, fix });
}
