/** Runs file-systems.sh on ranges of a disk, through loop devices: the disk itself is held open, and may have no table. */
import { AgentError } from '../../../base/errors.ts';
import { clock, embeddedScript, files, programs } from '../../../base/host.ts';
import type { Span } from './moves.ts';

/** Terabytes of small files on a slow disk. */
const LIMIT_MS = 14 * 24 * 3_600_000;
const RELEASE_MS = 120_000;
const SLOWLY = { timeoutMs: 120_000 };

export interface Workplace {
  readonly disk: string;
  /** For mount points. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
}

interface Step {
  readonly name: 'replay' | 'measure' | 'show' | 'copy' | 'configure';
  readonly on: readonly Span[];
  readonly words?: readonly string[];
  readonly input?: string;
}

/** Nothing of the disk is mounted afterwards. @returns stdout @throws AgentError `install.take-over`, `install.busy` */
export async function runStep({ disk, folder, signal }: Workplace, step: Step): Promise<string> {
  await files.makeFolder(folder, 0o700);
  const access = step.name === 'measure' || step.name === 'show' ? ['--read-only'] : [];
  try {
    const loops: string[] = [];
    for (const { offset, length } of step.on) {
      const range = ['--offset', String(offset), '--sizelimit', String(length)];
      loops.push(
        (await programs.runOk(['losetup', '--find', '--show', ...access, ...range, disk], SLOWLY)).trim(),
      );
    }
    const script = embeddedScript('node/installer/take-over/file-systems.sh');
    const { code, stdout, stderr } = await programs.run(
      [
        'setpriv',
        // No program and no mount outlives the installer, however it ends.
        ...['--pdeathsig', 'KILL', 'unshare', '--mount', '--pid', '--kill-child'],
        ...['sh', '-c', script, 'take-over', folder, step.name, ...loops, ...(step.words ?? [])],
      ],
      { timeoutMs: LIMIT_MS, outputBytes: 64 * 1024 * 1024, input: step.input, signal },
    );
    if (code === 0) return stdout;
    throw new AgentError({
      code: 'install.take-over',
      exit: 'storage',
      message: `cannot take over ${disk}; its data is intact`,
      evidence: stderr.trimEnd().split('\n').slice(-10).join('\n'),
      fix: 'fix the error above, then run the installer again',
    });
  } finally {
    await releaseLoops(disk);
  }
}

/** A loop device goes only when its file system is unmounted. @throws AgentError `install.busy` */
export async function releaseLoops(disk: string): Promise<void> {
  const deadline = clock.monotonicMs() + RELEASE_MS;
  const attached = async (): Promise<string[]> =>
    (await programs.runOk(['losetup', '--associated', disk], SLOWLY)).match(/^\/dev\/loop\d+/gm) ?? [];
  for (const loop of await attached()) await programs.run(['losetup', '--detach', loop], SLOWLY);
  for (let left = await attached(); left.length > 0; left = await attached()) {
    if (clock.monotonicMs() > deadline)
      throw new AgentError({
        code: 'install.busy',
        exit: 'storage',
        message: `${disk} is still in use through ${left.join(', ')}`,
        fix: 'reboot from the medium',
      });
    await clock.pause(50);
  }
}
