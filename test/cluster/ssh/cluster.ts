import type { Inventory } from '../../../build/rollout/inventory.ts';
import type { Ssh } from '../../../build/rollout/ssh.ts';
import type { Capability, Cluster, Machine } from '../machines.ts';
import { type SshMachine, sshMachine, unable } from './machine.ts';

export interface SshCluster extends Cluster {
  readonly machines: readonly SshMachine[];
}

const TABLE = 'inet clusteros_test';

/** The nodes of an inventory, as they are. Nothing is changed until a scenario does it. */
export async function sshCluster(ssh: Ssh, inventory: Inventory, power?: string): Promise<SshCluster> {
  const machines = await Promise.all(inventory.machines.map((each) => sshMachine(ssh, each, power)));
  const cut = new Set<Machine>();
  let groups: readonly (readonly Machine[])[] | undefined;
  const hears = (one: Machine, other: Machine) =>
    !cut.has(one) &&
    !cut.has(other) &&
    (groups ?? [machines]).some((group: readonly Machine[]) => group.includes(one) && group.includes(other));
  const filter = async (machine: SshMachine) => {
    const unheard = machines.filter((other) => !hears(machine, other)).flatMap(({ addresses }) => addresses);
    const input = rules(unheard.filter((address) => !machine.addresses.includes(address)));
    await machine.must(['nft', '--file', '-'], { input });
  };
  const apply = async () => void (await Promise.all(machines.filter(({ on }) => on).map(filter)));
  const partition = (wanted: typeof groups) => {
    groups = wanted;
    return apply();
  };
  return {
    backend: 'ssh',
    can: new Set<Capability>(power === undefined ? ['partition'] : ['partition', 'power']),
    machines,
    machine(name) {
      const found = machines.find((each) => each.name === name);
      if (found === undefined) throw new Error(`no machine is called ${name}`);
      return found;
    },
    cutLink(machine) {
      cut.add(machine);
      return apply();
    },
    restoreLink(machine) {
      cut.delete(machine);
      return apply();
    },
    partition,
    heal: () => partition(undefined),
    async dispose() {
      await Promise.all(machines.filter(({ on }) => !on).map((machine) => machine.powerOn()));
      if (cut.size === 0 && groups === undefined) return;
      cut.clear();
      await partition(undefined);
    },
    add: () => unable('add a machine'),
    loss: () => unable('lose frames'),
    rate: () => unable('limit the rate of a link'),
    copyState: () => unable('copy the state of a machine'),
  };
}

/** SSH passes, for one machine may be the jump host of others. The addresses expire, should the test be killed. */
function rules(unheard: readonly string[]): string {
  const none = `table ${TABLE}\ndelete table ${TABLE}\n`;
  if (unheard.length === 0) return none;
  const elements = unheard.map(
    (address) => `add element ${TABLE} ${address.includes(':') ? 'six' : 'four'} { ${address} }\n`,
  );
  return `${none}table ${TABLE} {
  set four { type ipv4_addr; flags timeout; timeout 20m; }
  set six { type ipv6_addr; flags timeout; timeout 20m; }
  chain input {
    type filter hook input priority -300;
    tcp dport 22 accept
    tcp sport 22 accept
    ip saddr @four drop
    ip6 saddr @six drop
  }
}
${elements.join('')}`;
}
