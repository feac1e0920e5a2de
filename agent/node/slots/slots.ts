/**
 * The two roots of this machine's disk. The agent's sandbox has no devices, so each step is a transient unit; it thus
 * works on an image of any age. A step outlives the agent, and the next one waits for it.
 */
import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { embeddedScript, processes, programs } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';

export interface Slots {
  /** For `parseInspection`. */
  inspect(): Promise<string>;
  /** Give up the image in the idle slot, and fill it from the running root: see `gatherChunks`. @returns its device */
  begin(bundle: string): Promise<string>;
  /** Add the stored chunks, and verify the slot. */
  finish(bundle: string, device: string): Promise<void>;
  /** See `provideChunks`. @param list a file of digests */
  provide(bundle: string, list: string): Promise<void>;
  /** Restart into the idle slot, once. The machine returns unless `commit` follows in time. */
  arm(trialSeconds: number): Promise<void>;
  commit(): Promise<void>;
}

/** A large root on a slow disk. */
export const STEP_MS = 2 * 3_600_000;

/** The methods throw AgentError `upgrade.step`. */
export function createSlots({ run }: Pick<Paths, 'run'>): Slots {
  const lock = ['/usr/bin/flock', path.join(run, 'upgrade.lock')];
  const shell = (what: string, name: string, ...words: string[]): Promise<string> =>
    inUnit(what, [...lock, '/bin/sh', '-s'], slotScript(name, words));
  const work = (...words: string[]): string[] => [...processes.selfArgv(), 'upgrade', 'work', ...words];
  return {
    inspect: () => inUnit('inspect this node', ['/bin/sh', '-s'], slotScript('inspect.sh')),
    async begin(bundle) {
      const device = (await shell('prepare the boot loader', 'withdraw.sh', textOf('select.cfg.in'))).trim();
      await inUnit('write the idle slot', [...lock, ...work('gather', bundle, device)]);
      return device;
    },
    async finish(bundle, device) {
      await inUnit('write the idle slot', [...lock, ...work('finish', bundle, device)]);
      await shell('prepare the new root', 'settle.sh');
    },
    provide: async (bundle, list) =>
      void (await inUnit('read chunks for a peer', work('provide', bundle, list))),
    async arm(trialSeconds) {
      await shell(
        'switch slots',
        'arm.sh',
        textOf('trial.service.in').replace('@SECONDS@', `${trialSeconds}`),
      );
    },
    commit: async () => void (await shell('keep the new image', 'commit.sh')),
  };
}

/** One compound command with its includes and arguments: sh runs nothing of a part of it. */
export function slotScript(name: string, words: readonly string[] = []): string {
  const quoted = words.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
  return `{\nset -- ${quoted.join(' ')}\n${textOf(name)}} </dev/null\n`;
}

function textOf(name: string): string {
  return embeddedScript(`node/slots/scripts/${name}`).replace(/^\. \.\/([\w-]+\.sh)$/gm, (_, file: string) =>
    textOf(file),
  );
}

async function inUnit(what: string, argv: readonly string[], input?: string): Promise<string> {
  const unit = ['--quiet', '--pipe', '--wait', '--collect', `--description=Cluster-OS upgrade: ${what}`];
  const properties = ['PrivateMounts=yes', 'IOWeight=20'].map((it) => `--property=${it}`);
  const { code, stdout, stderr } = await programs.run(
    ['/usr/bin/systemd-run', ...unit, ...properties, '--', ...argv],
    {
      input,
      timeoutMs: STEP_MS,
      outputBytes: 64 * 2 ** 20,
    },
  );
  if (code === 0) return stdout;
  const why = stderr
    .replace(/^node-agent: /, '')
    .trim()
    .replace(/\s*\n\s*/g, '; ')
    .slice(-300);
  throw new AgentError({
    code: 'upgrade.step',
    exit: 'storage',
    message: `cannot ${what}: ${why || `exit code ${code}`}`,
  });
}
