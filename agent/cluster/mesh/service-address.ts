/** Service addresses: the kernel removes them after a time. */
import { createDialogue, embeddedScript } from '../../base/host.ts';
import { interfaceError } from './interface.ts';

/** The kernel looks at the lifetimes of addresses up to a second late (inet_check_lifetime, net/ipv4/devinet.c). */
const KERNEL_LATE_MS = 1_000;

/**
 * For each line a process of its own becomes `ip`. A process that counts the seconds, is suspended, and then starts `ip`
 * would assign an expired address; so the seconds are counted here, from the start of this very process: field 22 of
 * /proc/self/stat, in hundredths of a second since boot (proc(5)). A line is: address, interface, the end in the same unit.
 */
const HOLD = 'cluster/mesh/hold-address.sh';

interface AddressHolder {
  /**
   * Have the kernel keep an address (with its prefix) until then (ms since boot), also one that is there. It keeps whole seconds:
   * the address is gone at that time, or up to two seconds earlier. Nothing happens when that time is over or too near.
   * One call at a time.
   *
   * @throws AgentError `mesh.permission`, `mesh.interface`
   */
  hold(address: string, untilMs: number): Promise<void>;
  end(): void;
}

/** Several times in each lease: the shell that starts `ip` stays. @param name of the interface */
export function createAddressHolder(name: string): AddressHolder {
  const shell = createDialogue(['sh', '-uc', embeddedScript(HOLD)]);
  return {
    async hold(address, untilMs) {
      const end = Math.floor((untilMs - KERNEL_LATE_MS) / 10);
      const [code, ...said] = await shell.ask(`${address} ${name} ${end}`);
      if (code === '0') return;
      throw interfaceError(`cannot assign ${address} to the interface ${name}`, said.join('\n'));
    },
    end: shell.end,
  };
}
