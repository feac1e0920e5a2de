import type { Accelerator } from './argv.ts';
import { probeAccelerator } from './kvm.ts';

/** How machines run here: by KVM when it really runs a guest, else by emulation. `reason` is one clause. */
export async function chooseAccelerator(
  signal?: AbortSignal,
): Promise<{ readonly accel: Accelerator; readonly reason: string }> {
  return probeAccelerator({ signal });
}
