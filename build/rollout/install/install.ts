/** The image replaces the system of a machine: look, plan, send the disc, enter its installer by kexec, follow. */
import { diskText } from '../../../agent/node/installer/screens.ts';
import { OperatorError } from '../../errors.ts';
import type { Detail } from '../../progress.ts';
import { sayingsIn } from '../facts.ts';
import { lastLines } from '../failure.ts';
import type { Machine } from '../machine.ts';
import type { Ssh } from '../ssh.ts';
import { ask, follow } from './follow.ts';
import { handoverArchive } from './initramfs.ts';
import { markOf, planInstall, settingsToRetry, USE_A_MEDIUM, type Wish } from './plan.ts';
import { entering, looking, retrying } from './scripts.ts';

interface InstallOptions extends Wish {
  /** Only say what would happen. */
  readonly onlyCheck: boolean;
  /** How long a machine may show no progress. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

export type Installed =
  | {
      readonly outcome: 'checked';
      readonly disk: string;
      readonly erases: readonly string[];
      readonly leased: boolean;
      readonly takesOver?: true;
    }
  | {
      readonly outcome: 'installed' | 'unchanged' | 'installing';
      /** The account to log in with from now on. */
      readonly user: string;
      readonly id?: string | undefined;
    };

/** @throws OperatorError `install.*`, `node.not-ready`, `ssh.*`, `disk.full` */
export async function install(
  ssh: Ssh,
  machine: Machine,
  options: InstallOptions,
  report: (detail: Detail) => void,
): Promise<Installed> {
  const { disc, seed, takeOver = false, onlyCheck, waitMs, signal } = options;
  const logins = [machine, { ...machine, user: seed.user }] as const;
  const { login, stdout } = await ask(ssh, logins, looking(machine.disk?.path, takeOver ? disc : undefined));
  const said = sayingsIn(stdout);
  // A node that is taken over keeps its accounts.
  const user = takeOver ? ((said('installer') === '' ? login : machine).user ?? said('user')) : seed.user;
  const mark = markOf(options);
  const isOurs = said('mark').startsWith(mark);
  const inInstaller = said('installer') !== '';
  if (inInstaller && !isOurs)
    throw new OperatorError({
      code: 'install.busy',
      message: 'refused: it runs the installer of another image or cluster',
      fix: 'finish that installation first: rerun the command that started it',
    });
  // Also with --reinstall: a repeated command must not erase the nodes that it has made.
  if (isOurs) {
    if (onlyCheck) return { outcome: inInstaller ? 'installing' : 'unchanged', user };
    if (said('installer') === 'failed') await retry(ssh, login, takeOver);
    const { id } = await follow(
      ssh,
      { logins: [login, machine], mark: said('mark'), waitMs, signal },
      report,
    );
    return { outcome: inInstaller ? 'installed' : 'unchanged', user, id };
  }
  const { disk, handover, leased, mark: own } = planInstall(stdout, machine, options);
  if (onlyCheck && takeOver)
    return { outcome: 'checked', disk: diskText(disk), erases: [], leased, takesOver: true };
  if (onlyCheck) return { outcome: 'checked', disk: diskText(disk), erases: disk.contents, leased };
  await ssh.send(login, disc.file, report);
  report('loading the installer');
  const entered = await ssh
    .run(login, entering(disc, handoverArchive(handover)), { asRoot: true, patient: true })
    .catch(orStopping);
  if (entered !== undefined && entered.exitCode !== 0 && entered.exitCode !== TERMINATED)
    throw new OperatorError({
      code: 'install.kexec',
      exit: 'command',
      message: 'the installer could not be loaded; the machine keeps its system',
      evidence: lastLines(entered.stderr),
      fix: `fix the error above and rerun the command, or ${USE_A_MEDIUM}`,
    });
  const { id } = await follow(ssh, { logins, mark: own, oldBoot: said('boot'), waitMs, signal }, report);
  return { outcome: 'installed', user, id };
}

async function retry(ssh: Ssh, machine: Machine, takeOver: boolean): Promise<void> {
  const { exitCode, stderr } = await ssh.run(machine, retrying(settingsToRetry(machine, takeOver)), {
    asRoot: true,
  });
  if (exitCode === 0) return;
  throw new OperatorError({
    code: 'install.failed',
    exit: 'command',
    message: 'the installer could not be restarted; the machine is still running the installer system',
    evidence: lastLines(stderr),
    fix: 'run the same command again',
  });
}

/** Exit code after SIGTERM. */
const TERMINATED = 143;

/** A system that stops may end the program, or the connection, before we hear of it. */
function orStopping(error: unknown): undefined {
  if (error instanceof OperatorError && ['ssh.lost', 'ssh.killed'].includes(error.code)) return undefined;
  throw error;
}
