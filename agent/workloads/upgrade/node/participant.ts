/** One node's way through an upgrade: stage, drain, restart, trial, verdict. All effects are those of {@link Machine}. */
import { AgentError, isExpected } from '../../../base/errors.ts';
import { firstFew } from '../../../base/terminal/table.ts';
import type { Current, Progress, Report, Upgrade } from '../record.ts';
import type { Journal, Trial } from './journal.ts';

export interface Machine {
  readonly id: string;
  readonly build: string;
  readonly epoch: number | undefined;
  /** Why it takes no bundles. */
  readonly withoutSlots: string | undefined;
  save(journal: Journal): Promise<void>;
  /**
   * @param forget called before the idle slot is overwritten
   * @returns the serial, once the slot is verified
   */
  stage(
    upgrade: Upgrade,
    forget: () => Promise<void>,
    tell: (detail: string) => void,
  ): Promise<number | Progress>;
  /** @returns what it waits for */
  drain(upgrade: Upgrade): Promise<readonly string[]>;
  baseline(): Promise<Pick<Trial, 'expected' | 'keptRoles'>>;
  /** By a fresh read of the record, and its own view of the voters and the settings. */
  mayRestart(): Promise<boolean>;
  arm(trialSeconds: number): Promise<void>;
  /** `arm` was called lately, in this boot. */
  isArmed(): Promise<boolean>;
  isShuttingDown(): Promise<boolean>;
  hasJobs(): Promise<boolean>;
  gate(
    expected: readonly string[],
  ): Promise<{ readonly unmet: readonly string[]; readonly isSystemUp: boolean }>;
  commit(serial: number | undefined): Promise<void>;
}

export type Standing = Progress & Pick<Report, 'run' | 'revision'>;

export class Participant {
  standing: Standing = { step: 'unchanged' };
  #mayHoldRoles = false;
  readonly #machine: Machine;
  #journal: Journal;

  constructor(machine: Machine, journal: Journal) {
    this.#machine = machine;
    this.#journal = journal;
  }

  /** See `ServiceHooks`. */
  get holdsBack(): boolean {
    return this.#journal.trial !== undefined;
  }

  get needsRoles(): boolean {
    return this.holdsBack && this.#mayHoldRoles;
  }

  /** @param current absent also while the node cannot read etcd */
  async pass(current: Current | undefined): Promise<void> {
    const stand = (progress: Progress): void => {
      this.standing = { ...progress, run: current?.upgrade.run, revision: current?.revision };
    };
    try {
      const { trial } = this.#journal;
      const pending = trial && (await this.#judge(trial));
      stand(pending ?? (current ? await this.#follow(current.upgrade, stand) : { step: 'unchanged' }));
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      const detail = error.fix === undefined ? error.message : `${error.message}; fix: ${error.fix}`;
      stand({ step: this.#journal.trial === undefined ? 'blocked' : 'trial', detail });
    }
  }

  async #follow(upgrade: Upgrade, stand: (progress: Progress) => void): Promise<Progress> {
    const machine = this.#machine;
    const { id, build, epoch = 0, withoutSlots } = machine;
    const { failed } = this.#journal;
    const idle = this.#journal.idle?.beside === build ? this.#journal.idle : undefined;
    if (withoutSlots !== undefined) return { step: 'left-out', detail: withoutSlots };
    if ((build === upgrade.build) !== upgrade.back) return { step: 'done' };
    if (failed?.run === upgrade.run) return { step: 'failed', detail: failed.why };
    if (upgrade.state === 'cancelled' || upgrade.skipped.includes(id)) return { step: 'unchanged' };
    if (upgrade.back && (idle === undefined || idle.bundle !== undefined))
      return { step: 'left-out', detail: 'its other slot holds no previous image' };
    if (!upgrade.back && idle?.bundle !== upgrade.bundle) {
      if (upgrade.state === 'stopped') return { step: 'unchanged' };
      if (upgrade.state === 'done' && this.#journal.idle?.beside === upgrade.build)
        return { step: 'left-out', detail: 'its previous image was started by hand' };
      // Once a node is proven, only latecomers stage: one that was installed since must not go back.
      if ((upgrade.proven !== undefined || upgrade.state === 'done') && epoch > upgrade.epoch)
        return { step: 'left-out', detail: 'it runs a newer image' };
      return this.#stage(upgrade, stand);
    }
    if (upgrade.state !== 'running' || ![...upgrade.draining, ...upgrade.restarting].includes(id))
      return { step: 'staged' };
    if (this.standing.step === 'staged') stand({ step: 'draining' });
    const awaited = await machine.drain(upgrade);
    if (awaited.length > 0) return { step: 'draining', detail: `waiting for ${firstFew(awaited)}` };
    if (!upgrade.restarting.includes(id)) return { step: 'drained' };
    // Before the last look at the record: whoever changes it later sees that this node is not to be counted on.
    stand({ step: 'restarting' });
    const trial = { run: upgrade.run, from: build, ...(await machine.baseline()) };
    if (!(await machine.mayRestart()))
      return { step: 'drained', detail: 'waiting for the other voters, or a change of settings' };
    await this.#save({ idle, trial });
    try {
      await machine.arm(upgrade.trialSeconds);
    } catch (error) {
      if (!isExpected(error, 'upgrade.step')) throw error;
      return this.#fail(upgrade.run, (error as Error).message);
    }
    return { step: 'restarting' };
  }

  async #stage(upgrade: Upgrade, stand: (progress: Progress) => void): Promise<Progress> {
    const tell = (detail: string): void => stand({ step: 'staging', detail });
    try {
      const serial = await this.#machine.stage(upgrade, () => this.#save({}), tell);
      if (typeof serial !== 'number') return serial;
      await this.#save({ idle: { beside: this.#machine.build, bundle: upgrade.bundle, serial } });
      return { step: 'staged' };
    } catch (error) {
      if (!isExpected(error, 'upgrade.step')) throw error;
      return this.#fail(upgrade.run, (error as Error).message);
    }
  }

  /** @returns nothing once there is a verdict */
  async #judge(trial: Trial): Promise<Progress | undefined> {
    const machine = this.#machine;
    const { idle } = this.#journal;
    if (machine.build === trial.from) {
      if (await machine.isArmed()) return { step: 'restarting' };
      await this.#fail(trial.run, `it returned to its old image: ${causeOf(trial)}`);
      return undefined;
    }
    const { unmet, isSystemUp } = await machine.gate(trial.expected);
    // The shutdown that ends a trial stops SSH and more, which would hide the cause.
    if (unmet.join() !== trial.unmet?.join() && !(await machine.isShuttingDown()))
      await this.#save({ idle, trial: { ...trial, unmet } });
    this.#mayHoldRoles = trial.keptRoles && isSystemUp;
    if (unmet.length > 0) return { step: 'trial', detail: `waiting for ${firstFew(unmet)}` };
    await machine.commit(idle?.serial);
    this.#mayHoldRoles = false;
    await this.#save({ idle: { beside: machine.build } });
    return undefined;
  }

  /** A new image is written again before another try; the previous one cannot be. */
  async #fail(run: string, why: string): Promise<Progress> {
    const { idle } = this.#journal;
    await this.#save({ idle: idle?.bundle === undefined ? idle : undefined, failed: { run, why } });
    return { step: 'failed', detail: why };
  }

  async #save(content: Omit<Journal, 'version'>): Promise<void> {
    const journal = { version: 1, ...content } as const;
    await this.#machine.save(journal);
    this.#journal = journal;
  }
}

function causeOf({ unmet }: Trial): string {
  if (unmet === undefined) return 'the new one never started its agent (kernel panic, hang or power cut)';
  return unmet.length === 0
    ? 'it restarted before the new one was kept'
    : `the new one lacked ${firstFew(unmet)}`;
}
