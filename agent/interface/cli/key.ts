import { AgentError } from '../../base/errors.ts';
import { processes } from '../../base/host.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { loadKey } from '../../node/identity/key-store.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { rotateKey } from '../operations/key.ts';
import { type Context, call, printResult, tell, type YesOptions } from './context.ts';
import { warnOfGit } from './out-of-git.ts';

export async function keyRotate(context: Context, options: YesOptions): Promise<void> {
  await confirm(context, options.yes, {
    about:
      'Every live node gets a new cluster key; the cluster keeps running.\nSeeds with the old key stop working: get the new key with node-agent key show.\nAll enrolment tokens are revoked at once: create new ones with node-agent token create after the change.',
    command: 'node-agent key rotate',
  });
  tell(context, options, await call(context, rotateKey, {}));
}

/**
 * Print the cluster key, for a seed. Read from the disk: it never crosses the socket.
 *
 * @throws AgentError `key.none`, `key.root`
 */
export async function keyShow(context: Context, options: YesOptions): Promise<void> {
  const key = await heldKey('node-agent key show', () => loadKey(context.paths.state));
  await confirm(context, options.yes, {
    about: `The cluster key ${fingerprint(key)} will be shown. Anyone who has it can join the cluster and decrypt its traffic.`,
    command: 'node-agent key show',
  });
  const document = { key: key.toString('base64'), fingerprint: fingerprint(key) };
  printResult(context, options, document, (it) => it.key);
  await warnOfGit(context);
}

/**
 * What root may read of the cluster key.
 *
 * @throws AgentError `key.none`, `key.root`
 */
export async function heldKey<T>(command: string, load: () => Promise<T | undefined>): Promise<T> {
  if (processes.self().uid !== 0) {
    throw new AgentError({
      code: 'key.root',
      exit: 'storage',
      message: 'only root may read the cluster key',
      fix: `run sudo ${command}`,
    });
  }
  const key = await load();
  if (key !== undefined) return key;
  throw new AgentError({
    code: 'key.none',
    exit: 'notDone',
    message: 'this node holds no cluster key',
    fix: 'run node-agent status to see how to provide the key',
  });
}
