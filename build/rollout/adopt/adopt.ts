/** A machine that keeps its system becomes a node: look, examine, send, install, hand over the key, wait. */

import { BASE_NAMES, type BaseName } from '../../../image-layers/layer.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND, clock } from '../../host.ts';
import type { Detail } from '../../progress.ts';
import { ON_TRIAL } from '../agent/trial.ts';
import { type NewAgent, updateAgent } from '../agent/update.ts';
import { type Facts, factsIn, sayingsIn } from '../facts.ts';
import type { Machine } from '../machine.ts';
import { type Offer, offering, takenOf } from '../offer.ts';
import { script } from '../script.ts';
import type { RemoteResult, Ssh } from '../ssh.ts';
import { statusOf, untilReady } from '../until-ready.ts';
import { installing } from './change-scripts.ts';
import { type Changes, changesIn, examining } from './examine.ts';
import type { HostPackage } from './make-package.ts';

export interface AdoptOptions {
  readonly packageFor: (base: BaseName) => Promise<HostPackage>;
  readonly agent: () => Promise<NewAgent>;
  readonly offer: Offer;
  readonly meshRange: string;
  /** Only say what would change. */
  readonly onlyCheck: boolean;
  /** Leave to replace what the machine has of its own. */
  readonly replace: boolean;
}

export interface Adopted {
  readonly outcome: 'adopted' | 'updated' | 'unchanged' | 'checked';
  readonly version: string;
  readonly changes?: Changes;
}

const LOOK_LIMIT_MS = 60_000;
/** apt may fetch its lists, by a slow line. */
const EXAMINE_LIMIT_MS = 300_000;

type Report = (detail: Detail) => void;

/** @throws OperatorError `adopt.*`, `agent.*`, `seed.refused`, `node.*`, `ssh.*`, `disk.full` */
export async function adopt(
  ssh: Ssh,
  machine: Machine,
  options: AdoptOptions,
  report: Report,
): Promise<Adopted> {
  const look = { script: script('adopt-look.sh'), whenAlone: 'end' } as const;
  const { stdout } = await ssh.run(machine, look, { asRoot: true, timeoutMs: LOOK_LIMIT_MS });
  const nowSeconds = Math.floor(clock.wallClock().getTime() / 1000);
  const facts = factsIn(stdout, { nowSeconds, meshRange: options.meshRange });
  const [, state, installed] = /^(\S+) (\S+)$/.exec(sayingsIn(stdout)('adopted')) ?? [];
  const { software, version, file } = await options.packageFor(baseOf(facts, installed !== undefined));
  const isCurrent = state === 'installed' && installed === version;
  const agent = await options.agent();
  const hasAgent = sayingsIn(stdout)('digest') === agent.sha256;
  const isReady = facts.agent?.state === 'ready';
  if (isCurrent && hasAgent && isReady) return { outcome: 'unchanged', version };
  if (!isCurrent || options.onlyCheck) {
    report('checking what would change');
    const changes = changesIn(
      await ssh.run(machine, examining(software, !options.onlyCheck), {
        ...{ asRoot: true, timeoutMs: EXAMINE_LIMIT_MS },
      }),
      software,
      installed !== undefined,
    );
    if (options.onlyCheck) return { outcome: 'checked', version, changes };
    refuse(changes, options.replace);
    report('building the package');
    const sent = await file();
    await ssh.send(machine, sent, report);
    report(ON_TRIAL);
    await agent.trial({ name: machine.name, isReady }, async () => {
      report('installing the packages');
      const result = await ssh.run(machine, installing(sent.sha256, version), {
        asRoot: true,
        onLine: report,
      });
      if (result.exitCode !== 0) throw notInstalled(result);
      if (isReady) await untilReady(ssh, machine, report);
    });
  }
  if (!hasAgent) await updateAgent(ssh, machine, agent, report);
  const gotKey = await admit(ssh, machine, options.offer, report);
  if (isCurrent && hasAgent && !gotKey) return { outcome: 'unchanged', version };
  return { outcome: installed === undefined ? 'adopted' : 'updated', version };
}

/** @throws OperatorError `adopt.*` when no leave would help */
function baseOf(facts: Facts, isAdopted: boolean): BaseName {
  const base = BASE_NAMES.find((name) => name === facts.release);
  const no = (code: string, message: string, fix: string) => new OperatorError({ code, message, fix });
  if (base === undefined || facts.arch !== 'x86_64')
    throw no(
      'adopt.system',
      `cannot adopt ${facts.system} on ${facts.arch}`,
      `adopt machines with ${BASE_NAMES.join(', ')} on x86_64; install others: docs/guides/install.md`,
    );
  if (!facts.systemd)
    throw no('adopt.systemd', 'it does not run systemd', 'start it with systemd as its first process');
  if (isAdopted) return base;
  if (facts.agentInstalled)
    throw no(
      'adopt.node',
      'it is already a node, installed from an image',
      `see its state: ${COMMAND} rollout status`,
    );
  if (facts.meshConflicts.length > 0)
    throw no(
      'adopt.range',
      `its addresses conflict with the mesh range: ${facts.meshConflicts.join(', ')}`,
      'set another node.mesh.range in the definition',
    );
  return base;
}

/** Nothing of the machine's own goes without leave. @throws OperatorError `adopt.obstacle`, `adopt.replaces` */
function refuse({ obstacles, replaces }: Changes, mayReplace: boolean): void {
  if (obstacles.length > 0)
    throw new OperatorError({
      code: 'adopt.obstacle',
      message: 'it cannot be adopted',
      evidence: obstacles.join('\n'),
      fix: 'resolve the conflicts above, or disable the layer under layers: in the definition',
    });
  if (replaces.length > 0 && !mayReplace)
    throw new OperatorError({
      code: 'adopt.replaces',
      message: 'refusing to replace existing files or packages on the machine',
      evidence: replaces.join('\n'),
      fix: 'allow it with --replace; rollout remove restores the files',
    });
}

const LAST_LINES = 8;

function notInstalled({ stdout, stderr }: RemoteResult): OperatorError {
  const said = `${stdout}\n${stderr}`.trim().split('\n');
  // Later ones follow from it.
  const first = said.findIndex((line) => /^(E:|dpkg: error|dpkg-divert: error)/.test(line));
  return new OperatorError({
    code: 'adopt.failed',
    exit: 'command',
    message: 'its packages could not be installed',
    evidence: (first === -1 ? said.slice(-LAST_LINES) : said.slice(first, first + LAST_LINES)).join('\n'),
    fix: 'fix the error above, then rerun the command to resume',
  });
}

/** Until the node is a member of its cluster, or says why not. */
async function admit(ssh: Ssh, machine: Machine, offer: Offer, report: Report): Promise<boolean> {
  const lacksKey = (await statusOf(ssh, machine)).cluster?.keyFingerprint === undefined;
  if (lacksKey) {
    report('sending the key');
    takenOf(offer, await ssh.run(machine, offering(offer), { asRoot: true }));
  }
  await untilReady(ssh, machine, report);
  return lacksKey;
}
