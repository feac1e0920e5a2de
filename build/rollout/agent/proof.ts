/** The signature that travels with an agent, and what a node answers to it. */
import * as path from 'node:path';
import { z } from 'zod';
import { AgentError } from '../../../agent/base/errors.ts';
import { type Signed, verifySigned } from '../../../agent/node/release/trust.ts';
import { checksumsText } from '../../assemble/manifest.ts';
import type { Definition } from '../../definition/definition.ts';
import { parsed } from '../../docker/agents.ts';
import { OperatorError } from '../../errors.ts';
import { files } from '../../host.ts';
import { parseSums, SIGNATURE, SUMS } from '../../trust/checksums.ts';
import { publicReleaseKey, releaseKeyOf, signKeyFor } from '../../trust/release-key.ts';
import { signatureWithSerial } from '../../trust/seal.ts';
import { lastLines } from '../failure.ts';
import type { RemoteResult } from '../ssh.ts';

export interface Proof extends Signed {
  /** The definition's public key, which a node without one pins. */
  readonly key?: string | undefined;
}

interface ProofInput {
  /** As the operator named it; undefined for the agent that this tool builds. */
  readonly file?: string | undefined;
  readonly sha256: string;
  /** `--sign-key` */
  readonly signKey?: string | undefined;
}

/** Each text becomes one argument on the node. */
const LARGEST_TEXT = 64 * 1024;
/** The exit code of agent-verify.sh. */
const CANNOT_VERIFY = 69;
const verdictSchema = z.object({ serial: z.number(), warning: z.string().optional() });
const refusalSchema = z.object({
  error: z.object({ code: z.string(), message: z.string(), fix: z.string().optional() }),
});

/**
 * The agent that this tool builds is signed now. A file brings the signature of its release, and is signed only on
 * request: else any file would pass. It is checked here too, for the nodes that cannot.
 *
 * @throws OperatorError `release.*`, `sign-key.*`
 */
export async function proofFor(
  definition: Definition,
  { file, sha256, signKey }: ProofInput,
): Promise<Proof> {
  const sums = checksumsText([{ file: 'node-agent', sha256 }]);
  const key = releaseKeyOf(definition);
  if (file === undefined || signKey !== undefined) {
    const secret = await signKeyFor(definition, signKey, true);
    return { sums, signature: secret && signatureWithSerial(sums, secret), key };
  }
  const signed = (await signedBeside(file, sha256)) ?? { sums };
  try {
    verifySigned(publicReleaseKey(definition), 'agent', signed, sha256);
  } catch (cause) {
    if (!(cause instanceof AgentError)) throw cause;
    const { code, message, fix } = cause;
    throw new OperatorError({ code, exit: 'untrusted', message: `${file}: ${message}`, fix, cause });
  }
  return { ...signed, key };
}

/** Read the answer of agent-verify.sh. Pure. @returns a warning, if any @throws OperatorError with the node's refusal */
export function warningIn({ exitCode, stdout, stderr }: RemoteResult): string | undefined {
  if (exitCode === CANNOT_VERIFY)
    return 'not verified on the node: the installed agent could not check signatures';
  const verdict = verdictSchema.safeParse(parsed(stdout));
  if (exitCode === 0 && verdict.success) return verdict.data.warning;
  const refusal = refusalSchema.safeParse(parsed(stdout) ?? parsed(stderr)).data?.error;
  if (refusal !== undefined)
    throw new OperatorError({
      ...refusal,
      exit: refusal.code.startsWith('release.') ? 'untrusted' : 'command',
    });
  throw new OperatorError({
    code: 'agent.unverified',
    exit: 'command',
    message: 'the installed agent failed while it verified the signature',
    evidence: lastLines(`${stdout}\n${stderr}`),
    fix: 'fix the error above, then rerun the command',
  });
}

/** Undefined where the list beside the file belongs to something else. */
async function signedBeside(file: string, sha256: string): Promise<Signed | undefined> {
  const sums = (await smallText(path.join(path.dirname(file), SUMS))) ?? '';
  const listed = parseSums(sums);
  if (
    typeof listed === 'string' ||
    !listed.some((sum) => sum.sha256 === sha256 || sum.file === path.basename(file))
  )
    return undefined;
  return { sums, signature: await smallText(path.join(path.dirname(file), SIGNATURE)) };
}

async function smallText(file: string): Promise<string | undefined> {
  const status = await files.statOrUndefined(file);
  return status?.isFile() && status.size <= LARGEST_TEXT ? files.readText(file) : undefined;
}
