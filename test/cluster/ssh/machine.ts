import { pasteable, run } from '../../../build/host.ts';
import type { Machine as Listed } from '../../../build/rollout/machine.ts';
import { offering, takenOf } from '../../../build/rollout/offer.ts';
import type { Ssh } from '../../../build/rollout/ssh.ts';
import type { Machine } from '../machines.ts';
import { agentUnit, IMAGE_PATHS } from '../systemd/agent-unit.ts';
import { recordOf } from '../systemd/record.ts';
import { seedTexts } from '../systemd/seed-files.ts';
import { readStatus } from '../systemd/status.ts';
import { eventually } from '../waits.ts';

export interface SshMachine extends Machine {
  /** All that it has outside the mesh, IPv4 and IPv6. */
  readonly addresses: readonly string[];
  /** In order. Returns when it is up again. */
  reboot(): Promise<void>;
}

const RUN_MS = 60_000;
/** Servers count their memory for minutes. */
const BOOT = { deadlineMs: 15 * 60_000, everyMs: 2_000 };
/** Differs after each start; a container has the boot id of its host. */
const START = ['sh', '-c', 'cat /proc/sys/kernel/random/boot_id; cut -d " " -f 22 /proc/1/stat'];
/** What a seed would bring again stays. */
const WIPE = `set -e
systemctl stop node-agent.service
systemctl stop 'clusteros-*.service'
find ${IMAGE_PATHS.state} -mindepth 1 -maxdepth 1 ! -name cluster.key ! -name node.yaml ! -name seed -exec rm -rf {} +`;

/** A machine that is on. @param power a program that takes `on` or `off`, and the name of the machine */
export async function sshMachine(ssh: Ssh, listed: Listed, power: string | undefined): Promise<SshMachine> {
  const { name } = listed;
  let on = true;
  let wipeWhenOn = false;
  const exec: Machine['exec'] = async (args, { timeoutMs = RUN_MS, input = '' } = {}) => {
    if (!on) throw new Error(`${name} is off`);
    const program = { script: 'base64 -d | "$@"', args, input: Buffer.from(input).toString('base64') };
    const { exitCode, ...said } = await ssh.run(
      listed,
      { ...program, whenAlone: 'end' },
      { asRoot: true, timeoutMs },
    );
    return { ...said, code: exitCode };
  };
  const must: Machine['must'] = async (argv, more) => {
    const { code, stdout, stderr } = await exec(argv, more);
    if (code === 0) return stdout;
    throw new Error(`${pasteable(argv)} on ${name} ended with ${code}:\n${stdout}${stderr}`);
  };
  const turn = async (state: 'on' | 'off') => {
    await (power === undefined ? unable('switch power') : run([power, state, name], { timeoutMs: RUN_MS }));
    on = state === 'on';
  };
  const isUp = async () =>
    /^(running|degraded)$/m.test((await exec(['systemctl', 'is-system-running'])).stdout);
  const addresses = addressesIn(await must(['ip', '-json', 'address', 'show', 'up']));

  const machine: SshMachine = {
    ...agentUnit(() => machine, { ask: askStatus, everyMs: 2_000 }),
    ...{ name, addresses, exec, must, paths: IMAGE_PATHS },
    address: addresses.find((each) => each.includes('.')) ?? listed.host,
    get on() {
      return on;
    },
    readText: (file) => must(['cat', file]),
    async writeFile(file, input, mode = 0o644) {
      await must(['install', '-D', `--mode=${mode.toString(8)}`, '/dev/stdin', file], { input });
    },
    powerCut: () => turn('off'),
    async powerOn() {
      await turn('on');
      await eventually(`${name} is up`, isUp, BOOT);
      if (!wipeWhenOn) return;
      wipeWhenOn = false;
      await machine.wipe();
      await machine.reboot();
    },
    async reboot() {
      const before = await must(START);
      await must(['systemd-run', '--on-active=2', '--timer-property=AccuracySec=1', 'systemctl', 'reboot']);
      await eventually(
        `${name} is up again`,
        async () => (await must(START)) !== before && (await isUp()),
        BOOT,
      );
    },
    async wipe(which) {
      if (which !== undefined) await must(['rm', '-rf', ...which]);
      else if (on) await must(['sh', '-c', WIPE], { timeoutMs: BOOT.deadlineMs });
      // Nothing reaches the disk of a machine that is off: it starts once more as the node that it was.
      else wipeWhenOn = true;
    },
    async setSeed(seed) {
      const offer = Object.fromEntries(
        seedTexts(seed).map(({ path, text }) => [path.replace(/.*\//, ''), text]),
      );
      takenOf(offer, await ssh.run(listed, offering(offer), { asRoot: true }));
    },
    readdress: () => unable('give an address'),
    shiftClock: () => unable('move a clock'),
    fillDisk: () => unable('fill a disk'),
    freeDisk: () => unable('fill a disk'),
    record: () => recordOf(machine, ''),
  };
  return machine;
}

/** Both files by one login. */
async function askStatus({ must }: Machine) {
  const [status = '', uptime = ''] = (
    await must(['cat', `${IMAGE_PATHS.run}/status.json`, '/proc/uptime'])
  ).split('\n');
  return await readStatus({ readText: async (file) => (file === '/proc/uptime' ? uptime : status) });
}

function addressesIn(json: string): string[] {
  const links = JSON.parse(json) as { link_type?: string; addr_info: { local: string }[] }[];
  return links
    .filter(({ link_type }) => link_type === 'ether' || link_type === 'infiniband')
    .flatMap(({ addr_info }) => addr_info.map(({ local }) => local));
}

export async function unable(what: string): Promise<never> {
  throw new Error(`the SSH back end cannot ${what}`);
}
