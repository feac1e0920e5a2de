/** Graphics cards that jobs cannot use for want of a driver. They do not keep a node from being ready. */
import * as path from 'node:path';
import { clock, files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';

export interface IdleGpu {
  /** On the PCI bus: `0000:3b:00.0`. */
  readonly address: string;
  /** Vendor and device, as `lspci -nn` prints them: `10de:2204`. */
  readonly id: string;
  readonly code: 'gpu.no-driver' | 'gpu.module-refused' | 'gpu.driver-failed';
  readonly summary: string;
  readonly fix: string;
}

/** Written by the layer `nvidia` at each boot: what its driver said when it did not start; empty when it did. */
export const NVIDIA_REPORT = '/run/clusteros/nvidia-errors';

const PLACES = {
  devices: '/sys/bus/pci/devices',
  report: NVIDIA_REPORT,
  /** systemd's mark: the cards in /sys are then those of the host. */
  container: '/run/systemd/container',
};
/** A server has some hundred devices, and drivers seldom come or go. */
const LOOK_MS = 120_000;
const REPORT_BYTES = 64 * 1024;
const [NVIDIA, AMD] = ['10DE', '1002'];
/** Drivers that compute, and those that keep a card for a virtual machine. AMD's `radeon` has cards too old for it. */
const IN_USE = ['nvidia', 'amdgpu', 'radeon', 'vfio-pci', 'pci-stub'];
/** EKEYREJECTED and ENOKEY, and EPERM of a kernel in lockdown. */
const UNSIGNED = /Key was rejected by service|Required key not available|insert .*Operation not permitted/;

/** @returns gives the cards as last seen, and starts another look when that is old */
export function watchIdleGpus(log: Log): () => readonly IdleGpu[] {
  let seen: readonly IdleGpu[] = [];
  let lookedMs = Number.NEGATIVE_INFINITY;
  const look = async () => {
    lookedMs = clock.monotonicMs();
    seen = await findIdleGpus();
  };
  return () => {
    if (clock.monotonicMs() - lookedMs >= LOOK_MS)
      look().catch((error: unknown) =>
        log.warning('could not list graphics cards', { reason: String(error) }),
      );
    return seen;
  };
}

/** @throws AgentError `file.*` */
export async function findIdleGpus(places = PLACES): Promise<readonly IdleGpu[]> {
  if ((await files.look(places.container)) !== undefined) return [];
  const textOf = async (file: string) =>
    (await files.readLimited(file, REPORT_BYTES))?.bytes.toString('utf8');
  const report = await textOf(places.report);
  const found: IdleGpu[] = [];
  for (const { name } of (await files.list(places.devices)) ?? []) {
    const card = idleGpuIn((await textOf(path.join(places.devices, name, 'uevent'))) ?? '', report);
    if (card !== undefined) found.push({ address: name, ...card });
  }
  return found;
}

/**
 * Pure.
 *
 * @param uevent of a PCI device
 * @param report undefined without the layer `nvidia`
 */
function idleGpuIn(uevent: string, report: string | undefined): Omit<IdleGpu, 'address'> | undefined {
  const field = (name: string) => new RegExp(`^${name}=(.*)$`, 'm').exec(uevent)?.[1] ?? '';
  const [id, driver] = [field('PCI_ID').toLowerCase(), field('DRIVER')];
  // Display controllers, and processing accelerators.
  if (!/^(?:3|12)[0-9A-F]{4}$/.test(field('PCI_CLASS'))) return undefined;
  const [vendor] = field('PCI_ID').split(':');
  const said = vendor === NVIDIA ? report?.trim().split('\n')[0]?.slice(0, 200) : undefined;
  if (said && UNSIGNED.test(report ?? '')) {
    const summary = `Secure Boot refused NVIDIA's kernel module, which is not signed (${said})`;
    const fix =
      "turn Secure Boot off in this machine's firmware, or use an Ubuntu base, whose modules are signed";
    return { id, code: 'gpu.module-refused', summary, fix };
  }
  if (!said && IN_USE.includes(driver)) return undefined;
  if (vendor === NVIDIA && report !== undefined) {
    const summary = `NVIDIA's driver did not start this card${said ? ` (${said})` : ''}`;
    const fix = 'see sudo journalctl -k -g NVRM; the card may need another nvidia.branch or nvidia.modules';
    return { id, code: 'gpu.driver-failed', summary, fix };
  }
  if (vendor === NVIDIA) {
    const summary = `this NVIDIA card has no driver${driver === '' ? '' : ` but ${driver}, which cannot compute`}`;
    const fix =
      "to use it in jobs, build the image with layers: {nvidia: true}; on an adopted machine, install its system's driver";
    return { id, code: 'gpu.no-driver', summary, fix };
  }
  if (vendor !== AMD) return undefined;
  const fix = 'see sudo journalctl -k -g amdgpu; only usb and iso images include its firmware';
  return { id, code: 'gpu.no-driver', summary: 'this AMD card has no driver', fix };
}
