/**
 * Whether containers on this machine can run pods. A container brings its own programs along, but the kernel is the
 * machine's, and no container may load a module.
 */
import { SUDO_COMMAND, sourceFiles, tryRun } from '../host.ts';

/** What k3s uses of the kernel, by the word that {@link TRIAL} prints when it is missing. */
const NEEDS: Readonly<Record<string, { readonly lacks: string; readonly fix: string }>> = {
  overlay: { lacks: 'the kernel has no overlayfs', fix: 'run: sudo modprobe overlay' },
  vxlan: { lacks: 'the kernel cannot create VXLAN interfaces', fix: 'run: sudo modprobe vxlan' },
  bridge: { lacks: 'the kernel cannot create bridges', fix: 'run: sudo modprobe bridge' },
  br_netfilter: {
    lacks: 'the kernel module br_netfilter is not loaded',
    fix: 'run: sudo modprobe br_netfilter',
  },
  ...Object.fromEntries(
    ['cpu', 'cpuset', 'memory', 'pids'].map((name) => [
      name,
      {
        lacks: `the ${name} cgroup controller is disabled`,
        fix: `start the kernel without cgroup_disable=${name}, and with cgroup_enable=${name}`,
      },
    ]),
  ),
};

export const TRIAL = sourceFiles.script(new URL('./try-pods.sh', import.meta.url));

export interface PodsVerdict {
  readonly ok: boolean;
  /** One clause without a full stop. */
  readonly reason: string;
  readonly fix?: string;
}

/** Try it in namespaces that end with the trial. Never throws for a machine that cannot. */
export async function probePods(signal?: AbortSignal): Promise<PodsVerdict> {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  const argv = ['unshare', ...user, '--net', '--', 'sh', '-c', TRIAL];
  const { exitCode, stdout, stderr } = await tryRun(argv, { signal, timeoutMs: 20_000 });
  return exitCode === 0
    ? judgePods(stdout)
    : {
        ok: false,
        reason: `not tested: ${stderr.trim().split('\n').at(-1)}`,
        fix: `run: ${SUDO_COMMAND} doctor`,
      };
}

/** Pure. @param missing what {@link TRIAL} prints: a word a line */
export function judgePods(missing: string): PodsVerdict {
  const found = missing.split('\n').flatMap((word) => NEEDS[word] ?? []);
  if (found.length === 0) return { ok: true, reason: 'containers can run pods: cluster up --k3s' };
  return {
    ok: false,
    reason: `containers cannot run pods: ${found.map(({ lacks }) => lacks).join(', ')}`,
    fix: found.map(({ fix }) => fix).join('; '),
  };
}
