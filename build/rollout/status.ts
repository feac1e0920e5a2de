/** What the agent of a machine says of itself. Pure. */

import { type AgentStatus, freshIn, statusOrReason } from '../docker/agents.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND } from '../host.ts';
import type { RemoteResult } from './ssh.ts';

/** As the agent last wrote it, where that is new: each start of `node-agent` takes half a second of a processor. */
export const STATUS_SCRIPT = `
written=/run/clusteros/status.json
[ -z "$(find "$written" -newermt '-10 seconds' 2>/dev/null)" ] || exec cat "$written" /proc/uptime
command -v node-agent >/dev/null || exit 127
exec node-agent status --json
`;

/** The script has found it new. On a busy machine seconds pass between that look and the output. */
const PRINTED_MS = 60_000;

/** @throws OperatorError `node.missing`, `node.silent` */
export function statusIn({ exitCode, stdout, stderr }: RemoteResult): AgentStatus {
  const status = freshIn(stdout, PRINTED_MS) ?? statusOrReason(exitCode, stdout, stderr);
  if (typeof status !== 'string') return status;
  if (exitCode === 127) throw notANode();
  throw new OperatorError({
    code: 'node.silent',
    exit: 'command',
    message: status,
    fix: 'check its log: journalctl -u node-agent',
  });
}

export function notANode(): OperatorError {
  return new OperatorError({
    code: 'node.missing',
    exit: 'missing',
    message: 'this machine is not a node: it has no node-agent',
    fix: `inspect it: ${COMMAND} rollout check`,
  });
}
