import { nodeName } from '../../base/config/name.ts';
import { DEFAULT_SETTINGS, settingFields } from '../../base/config/settings.ts';
import { stepOf, USUAL } from '../../base/config/steps.ts';
import { AgentError } from '../../base/errors.ts';
import { network } from '../../base/host.ts';
import { shortHash } from '../../node/identity/identity.ts';
import { loadIdentity } from '../../node/identity/store.ts';
import { readSettings } from '../../node/status/facts.ts';
import { type Info, infoOf } from '../../node/status/info.ts';
import { askAgent, type Context, type Options, printResult, rows } from './context.ts';

/** @throws AgentError when neither the agent answers nor the identity can be read */
export async function info(context: Context, options: Options): Promise<void> {
  printResult(context, options, await obtainInfo(context), renderInfo);
}

/** Of the running agent, else from the disk. @throws as {@link info} */
export async function obtainInfo(context: Context): Promise<Info> {
  try {
    return await askAgent<Info>(context, '/v1/info');
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    const identity = await loadIdentity(context.paths.state);
    if (identity === undefined) throw error;
    const { settings } = await readSettings(context.paths, context.environment);
    return infoOf(
      nodeName(settings?.name, network.hostname(), shortHash(identity)),
      identity,
      settings,
      context.paths,
    );
  }
}

function renderInfo(it: Info): string {
  return rows([
    ['name', it.name],
    ['id', it.identity?.id ?? 'none'],
    ['public key', it.identity?.publicKey],
    ['mesh key', it.identity?.wireguardPublicKey],
    ['created', it.identity?.created],
    ['version', `${it.version} (node ${it.node}, ${it.arch})`],
    ['state in', it.paths.state],
    ['settings', settingsWords(it.settings)],
  ]);
}

const { graceSeconds, leaseSeconds } = stepOf(USUAL);
const USUAL_SPANS = { consensus: { grace: graceSeconds }, roles: { lease: leaseSeconds } };

/** Only changed settings; `--json` prints all of them. */
function settingsWords(settings: Info['settings']): string {
  if (settings === undefined) return 'invalid; see node-agent status';
  const valueIn = (tree: unknown, path: readonly string[]) =>
    JSON.stringify(path.reduce((inner, key) => (inner as Record<string, unknown>)?.[key], tree));
  const set = settingFields().flatMap(({ path }) => {
    const value = valueIn(settings, path);
    return value === valueIn(DEFAULT_SETTINGS, path) || value === valueIn(USUAL_SPANS, path)
      ? []
      : [`${path.join('.')}: ${value}`];
  });
  return set.length === 0 ? 'all defaults' : set.join(`\n${' '.repeat(13)}`);
}
