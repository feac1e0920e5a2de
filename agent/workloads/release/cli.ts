/** These commands work on the node's files, so that they also work while the agent is down. */
import { type Context, type Options, printResult, rows } from '../../interface/cli/context.ts';
import { keyLine, keyName } from '../../node/release/minisign.ts';
import {
  pinReleaseKey,
  recordedSerial,
  recordSerial,
  replaceReleaseKey,
  serialText,
  trustedKey,
  verifyRelease,
} from '../../node/release/trust.ts';

export async function releaseShow(context: Context, options: Options): Promise<void> {
  const { paths } = context;
  const trusted = await trustedKey(paths);
  const document = {
    key: trusted && { id: keyName(trusted.key.id), publicKey: keyLine(trusted.key), pinned: trusted.pinned },
    serials: { image: await recordedSerial(paths, 'image'), agent: await recordedSerial(paths, 'agent') },
  };
  const accepted = (serial: number): string =>
    serial === 0 ? 'any serial' : `serial ${serialText(serial)} or later`;
  printResult(context, options, document, ({ key, serials }) =>
    key === undefined
      ? 'this node has no release key, and accepts unsigned upgrades and agents'
      : rows([
          ['key', `${key.id}, ${key.pinned ? 'pinned' : 'from the image'}`],
          ['public', key.publicKey],
          ['images', accepted(serials.image)],
          ['agents', accepted(serials.agent)],
        ]),
  );
}

export async function releaseTrust(
  context: Context,
  options: Options & { readonly replace?: boolean },
  [key = '']: readonly string[],
): Promise<void> {
  await (options.replace ? replaceReleaseKey : pinReleaseKey)(context.paths, key);
  await releaseShow(context, options);
}

/** The arguments are texts, not files. `key` is pinned first. */
export async function releaseVerifyAgent(
  context: Context,
  options: Options & { readonly record?: boolean },
  [sha256 = '', sums = '', signature, key]: readonly string[],
): Promise<void> {
  if (key) await pinReleaseKey(context.paths, key);
  const verdict = await verifyRelease(context.paths, 'agent', { sums, signature }, sha256);
  if (options.record) await recordSerial(context.paths, 'agent', verdict.serial);
  printResult(
    context,
    options,
    verdict,
    ({ serial, warning }) => warning ?? `verified: serial ${serialText(serial)}`,
  );
}
