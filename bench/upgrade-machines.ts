/** Two virtual machines: the voter gets the bundle and watches, and the other one is upgraded, then rebooted. */
import { statSync } from 'node:fs';
import { indexOf } from '../agent/node/slots/bundle.ts';
import type { Machine } from '../qemu/machine.ts';
import { eventually } from '../test/cluster/waits.ts';
import { readyStatus } from '../test/nodes.ts';
import { mustRollOut, SLOWLY, shell, startLab, untilUpgrade } from '../test/upgrade/lab.ts';
import type { Project } from '../test/upgrade/project.ts';
import { verdict } from './figures.ts';

/** @returns rows */
export async function machineFigures(project: Project, bundle: string): Promise<string[][]> {
  const nodes = ['n1', 'n2'].map((name) => ({ name, firmware: 'bios' }) as const);
  await using lab = await startLab(project, await project.build('a', 'qcow2'), nodes);
  const [one, other] = lab.machines as [Machine, Machine];
  const [voter, node] = (await readyStatus(one)).consensus?.place === 'voter' ? [one, other] : [other, one];
  await eventually('both take jobs', () => shell(voter, 'srun --nodes=2 --immediate=60 true'), SLOWLY);

  /** Seconds since 1970, by the node's clock. The job waits in the queue while the node restarts. */
  const firstJob = async (file: string): Promise<number> => {
    const isDrained = `sinfo --noheader --nodes=${node.name} --format=%T | grep -q drain`;
    await eventually('the node is drained', () => shell(voter, isDrained), SLOWLY);
    await shell(voter, `sbatch --nodelist=${node.name} --output=${file} --wrap='date +%s'`);
    const read = async (): Promise<number | false> =>
      (await node.guest.answers(3_000)) && (Number(await node.guest.readText(file)) || false);
    return eventually('the job has run', read, SLOWLY);
  };

  const { sentBytes } = await mustRollOut(lab, bundle, '--via', voter.name, '--skip', voter.name);
  const [afterUpgrade] = await Promise.all([firstJob('/var/tmp/upgraded'), untilUpgrade(node, / is done$/)]);
  const log = await shell(node, 'journalctl --unit=node-agent --output=short-unix');
  const upgrade = afterUpgrade - Number(/^(\S+) .*upgrade: drained/m.exec(log)?.[1]);
  const fetched = [...log.matchAll(/fetched chunks.*bytes\W+(\d+)/g)].reduce(
    (sum, [, bytes]) => sum + Number(bytes),
    statSync(indexOf(bundle)).size,
  );
  const rebooted =
    3 + Number(await shell(node, 'systemd-run --quiet sh -c "sleep 3; systemctl reboot"; date +%s'));
  const reboot = (await firstJob('/var/tmp/rebooted')) - rebooted;
  const row = (what: string, detail: string, ratio: number, aim: number): string[] => [
    what,
    `${detail}: ${ratio.toFixed(2)}`,
    `at most ${aim}: ${verdict(ratio <= aim)}`,
  ];
  return [
    row(
      "bytes from the operator, against one node's",
      `${sentBytes} and ${fetched}`,
      sentBytes / fetched,
      1.1,
    ),
    row(
      'time without jobs, against a plain reboot',
      `${upgrade.toFixed(0)} and ${reboot} s`,
      upgrade / reboot,
      1.25,
    ),
  ];
}
