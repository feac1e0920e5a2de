import type { AgentStatus } from '../docker/agents.ts';
import { OperatorError } from '../errors.ts';
import { clock } from '../host.ts';
import type { Machine } from './machine.ts';
import type { Ssh } from './ssh.ts';
import { STATUS_SCRIPT, statusIn } from './status.ts';

const ANSWER_LIMIT_MS = 60_000;
/** The first nodes wait for each other, on machines that are busy with their packages. */
const READY_LIMIT_MS = 300_000;
/** The agent retries what fails. */
const REPAIR_LIMIT_MS = 60_000;
/** As many fill that time on an idle machine. An overloaded one takes longer for each, and for its repair. */
const REPAIR_ASKS = 6;
const ASK_MS = 500;
/** The machine itself waits up to ten seconds: each login costs it more than that. */
const STATUS_WHEN_READY = `
for _ in $(seq 20); do
  ! grep -qsF '"state":"ready"' /run/clusteros/status.json || break
  sleep 0.5
done
${STATUS_SCRIPT}`;

/** @throws OperatorError `node.*`, `ssh.*` */
export function statusOf(ssh: Ssh, machine: Machine): Promise<AgentStatus> {
  return statusBy(STATUS_SCRIPT, ssh, machine);
}

async function statusBy(script: string, ssh: Ssh, machine: Machine): Promise<AgentStatus> {
  const ask = { script, whenAlone: 'end' } as const;
  return statusIn(await ssh.run(machine, ask, { asRoot: true, timeoutMs: ANSWER_LIMIT_MS }));
}

/** Until the node is a member of its cluster, or says why not. @throws OperatorError `node.*`, `ssh.*` */
export async function untilReady(ssh: Ssh, machine: Machine, report: (text: string) => void): Promise<void> {
  const sinceMs = clock.monotonicMs();
  let [wellMs, unwell] = [sinceMs, 0];
  report('waiting until it is ready');
  for (;;) {
    const status = await statusBy(STATUS_WHEN_READY, ssh, machine);
    if (status.state === 'ready') return;
    report(status.conditions?.[0]?.summary ?? status.state);
    const nowMs = clock.monotonicMs();
    unwell += 1;
    if (['starting', 'waiting'].includes(status.state)) [wellMs, unwell] = [nowMs, 0];
    const isBroken = nowMs - wellMs > REPAIR_LIMIT_MS && unwell >= REPAIR_ASKS;
    if (nowMs - sinceMs > READY_LIMIT_MS || isBroken) throw notReady(status);
    await clock.pause(ASK_MS);
  }
}

export function notReady({ state, conditions: [reason] = [] }: Pick<AgentStatus, 'state' | 'conditions'>) {
  return new OperatorError({
    code: 'node.not-ready',
    exit: 'command',
    message: `it is installed but ${state}: ${reason?.summary ?? 'no reason given'}`,
    evidence: reason?.evidence,
    fix: 'run on the machine: node-agent status',
  });
}
