/** An operator's folder with a definition, a cluster key and an SSH key, and `rollout` as it is run there. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { run } from '../../build/host.ts';
import { waitFor } from '../../qemu/wait.ts';
import { newKey } from '../cluster/forming.ts';
import { cli, eventsIn } from '../images.ts';

/** What a run says of one machine. */
interface Told {
  readonly outcome?: string;
  readonly id?: string;
  readonly state?: string;
  readonly removed?: boolean;
  readonly kept?: string;
  readonly volumes?: readonly string[];
  readonly sentBytes?: number;
  readonly changes?: { readonly replaces: readonly string[] };
  readonly error?: {
    readonly code: string;
    readonly message: string;
    readonly evidence?: string;
    readonly fix?: string;
  };
  readonly cluster?: { readonly uuid: string };
}

/** A test, or a bench. */
export interface Owner {
  after(cleanUp: () => unknown): void;
}

const LIMIT_MS = 45 * 60_000;

/** @param beside before the words of each command */
export async function operatorDesk(t: Owner, definition: string, beside: readonly string[] = []) {
  const folder = mkdtempSync(path.join(tmpdir(), 'rollout-desk.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  const write = (name: string, text: string | Uint8Array) => writeFileSync(at(name), text, { mode: 0o600 });
  write('cluster.yaml', definition);
  write('cluster.key', newKey());
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at('id')]);

  const watch = (...words: string[]) => {
    const [program = '', ...args] = [...beside, ...cli('rollout', ...words, '--json')];
    const child = spawn(program, args, {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: LIMIT_MS,
    });
    t.after(() => child.kill('SIGKILL'));
    let stdout = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    const ended = new Promise<number | null>((resolve) => child.once('close', resolve)).then((exitCode) => {
      const machines = eventsIn(stdout || '{}').filter(({ event }) => event === 'machine');
      const of = Object.fromEntries(machines.map((each) => [each.machine, each])) as Record<string, Told>;
      return { exitCode, stdout, of };
    });
    const says = (pattern: RegExp) =>
      waitFor(
        `rollout to say ${pattern}`,
        () =>
          pattern.test(stdout) ? { done: true, value: undefined } : { done: false, saw: 'other events' },
        {
          deadlineMs: LIMIT_MS,
          failFast: () => (child.exitCode === null || pattern.test(stdout) ? undefined : 'it has ended'),
          evidence: () => stdout.slice(-2_000),
        },
      );
    return { ended, says, interrupt: () => child.kill('SIGINT') };
  };
  const publicKey = readFileSync(at('id.pub'), 'utf8').trim();
  return { at, write, publicKey, watch, rollout: (...words: string[]) => watch(...words).ended };
}
