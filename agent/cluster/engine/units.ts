/**
 * The programs that the agent starts and stops: Serf, etcd, wireguard-go, and the units of roles. One interface,
 * two back ends: systemd on a machine, children where there is no systemd (a plain container, the tests).
 */
export interface Units {
  /**
   * Start a program that is not running; restart it when it runs with another `configDigest`. Returns once it
   * has been started, not once it serves.
   *
   * @throws AgentError `unit.missing-program` with the package to install, `unit.start`
   */
  start(spec: UnitSpec): Promise<void>;
  /** SIGTERM, then SIGKILL after the time; settles when it is gone. Stopping what does not run is fine. */
  stop(name: UnitName, timeoutMs: number): Promise<void>;
  /** @param more `lines`: the last lines also of a program that runs, which may cost a process */
  observe(name: UnitName, more?: 'lines'): Promise<UnitState>;
  /** To the main process alone. @returns false when it does not run, or is still starting: it would end */
  signal(name: UnitName, signal: UnitSignal): Promise<boolean>;
}

/** Signals that make programs reload their configuration or reopen their logs. */
type UnitSignal = 'SIGHUP' | 'SIGUSR1' | 'SIGUSR2';

/** `clusteros-<name>.service` under systemd. */
export type UnitName = 'serf' | 'etcd' | 'wireguard' | `role-${string}` | `node-${string}`;

export interface UnitSpec {
  readonly name: UnitName;
  /** The same as ExecStart= of the unit in the image; the first word is an absolute path. */
  readonly argv: readonly [string, ...string[]];
  /** Under systemd the unit's command line may name them, `--conf ${SLURMD_CONF}`: such a value may hold blanks. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Restart when this changes: a digest of the configuration files. */
  readonly configDigest: string;
  /** It must not outlive an agent that dies: PR_SET_PDEATHSIG. Under systemd, see image-layers/roles/. */
  readonly boundToAgent?: boolean;
}

export interface UnitState {
  readonly state: 'running' | 'stopped' | 'failed';
  readonly pid?: number | undefined;
  /** Of the run that is on, as given to start. */
  readonly configDigest?: string | undefined;
  /** How the last run ended. */
  readonly exit?: { readonly code?: number | undefined; readonly signal?: string | undefined } | undefined;
  /** The end of its output, at most 20 lines. */
  readonly lastLines: readonly string[];
}
