import type { AgentError } from '../../base/errors.ts';
import type { FoundCondition } from '../engine/controller.ts';
import { pauseOf, type RestartState } from '../engine/restart.ts';
import type { UnitState } from '../engine/units.ts';
import type { SerfSettings } from './config.ts';
import { endingOf } from './log-lines.ts';

/** Serf is not installed. */
export function missing(error: AgentError): FoundCondition {
  return {
    code: 'gossip.missing',
    state: 'failed',
    summary: `Serf cannot run: ${error.message}`,
    endedBy: 'run apt-get install serf',
  };
}

/** Another program has one of Serf's ports. */
export function portBusy(which: 'port' | 'rpc', port: number, evidence?: string): FoundCondition {
  const setting = which === 'rpc' ? 'gossip.rpc_port' : 'gossip.port';
  return {
    code: which === 'rpc' ? 'gossip.rpc-busy' : 'gossip.port-busy',
    state: 'failed',
    summary: `another program uses port ${port}, which Serf needs (${setting})`,
    evidence,
    endedBy: `stop that program (ss -lunt 'sport = :${port}' -p shows which), or set ${setting} in node.yaml${
      which === 'port' ? ' of all nodes' : ''
    }`,
  };
}

function crashing(unit: UnitState, failures: number, pauseMs: number): FoundCondition {
  const { code, signal } = unit.exit ?? {};
  const how = code !== undefined ? `with code ${code}` : signal !== undefined ? `on ${signal}` : '';
  return {
    code: 'gossip.crashing',
    state: 'failed',
    summary: `Serf exited ${how}`.trimEnd() + (failures > 1 ? `, ${failures} times so far` : ''),
    evidence: unit.lastLines.slice(-8).join('\n') || undefined,
    endedBy: `see journalctl -u clusteros-serf; Serf restarts within ${Math.max(1, Math.round(pauseMs / 1000))} s`,
  };
}

/** The reason why Serf exited, from its output. */
export function endedCondition(
  unit: UnitState,
  { port, rpcPort }: Pick<SerfSettings, 'port' | 'rpcPort'>,
  restart: RestartState,
): FoundCondition {
  const evidence = unit.lastLines.at(-1);
  const ending = endingOf(unit.lastLines);
  if (ending === 'port-busy') return portBusy('port', port, evidence);
  if (ending === 'rpc-busy') return portBusy('rpc', rpcPort, evidence);
  return crashing(unit, restart.failures, pauseOf(restart));
}

/** @param patienceMs when it is started again */
export function deaf(silentMs: number, patienceMs: number): FoundCondition {
  return {
    code: 'gossip.deaf',
    state: 'failed',
    summary: `Serf is running, but has not answered for ${Math.round(silentMs / 1000)} s`,
    endedBy: `no action needed: Serf is restarted after ${patienceMs / 1000} s`,
  };
}

export function noAddress(claimed: Readonly<Record<string, string>>): FoundCondition {
  const claims = Object.entries(claimed).map(([address, id]) => `${address} is also claimed by node ${id}`);
  return claims.length === 0
    ? {
        code: 'gossip.no-address',
        state: 'waiting',
        summary: 'waiting for a LAN address',
        endedBy: 'connect a network cable, or check why DHCP does not answer (ip address; networkctl)',
      }
    : {
        code: 'gossip.address-conflict',
        state: 'waiting',
        summary: 'waiting for a unique LAN address',
        evidence: claims.join('\n'),
        endedBy: 'connect the nodes to a network on which each has its own address',
      };
}
