/** What slurmctld and, through it, every slurmd and command is configured with: slurm.conf(5), cgroup.conf(5). Pure. */

export const PORTS = {
  controller: 6817,
  node: 6818,
  accounting: 6819,
  srun: '61000-63000',
  jobs: '32768-60999',
} as const;

interface ConfigInputs {
  readonly cluster: string;
  /** What the machine of the holder calls itself: slurmctld starts only on a machine that is named here. */
  readonly hostName: string;
  /** The service address. */
  readonly address: string;
  readonly stateFolder: string;
  /** Name to the label that its nodes have: `{ fast: 'disk=ssd' }`. */
  readonly partitions: Readonly<Record<string, string>>;
  /** An operator's own lines. */
  readonly extra: readonly string[];
  /** Partitions take jobs, and start none. */
  readonly closed: boolean;
  /** The scheduler does not run: even in a closed partition it gives numbers to tasks with `aftercorr`. */
  readonly isFrozen?: boolean | undefined;
  /** Of a job that asks for none, in MiB for each processor; a little until it is known. */
  readonly memory?: number | undefined;
  /** See {@link JOB_LOGINS}. */
  readonly adoptsLogins?: boolean;
  /** See {@link PRIVACY}. */
  readonly isPrivate?: boolean;
  /** Job numbers begin above those that may have been given. */
  readonly firstJob?: number | undefined;
}

/** Of the layer `job_logins`: each job then needs a step that takes in the sessions of SSH. */
export const JOB_LOGINS = '/etc/pam.d/clusteros-job-logins';

/** Of the layer `privacy`. */
export const PRIVACY = '/etc/systemd/system/clusteros-privacy.service';
export const PRIVATE_DATA = 'PrivateData=jobs,usage';

/** Where slurmd keeps its jobs and their scripts. */
export const NODE_SPOOL = '/var/spool/slurmd';

/** slurmctld sends an Epilog without a path to all nodes, also to older images: so they have it as TaskProlog too. */
export const JOB_SCRATCH = 'job-scratch';

/** The line by which slurmd measures the disk that has the scratch space. */
export const SCRATCH_DISK = `TmpFS=${NODE_SPOOL}`;

/** An operator's own scripts or folder replace ours. X11 needs a TmpFS that users can write to. */
function hasScratch(extra: readonly string[]): boolean {
  return !extra.some((line) => /\b(TaskProlog|Epilog|TmpFS)\s*=|\bPrologFlags\s*=\s*\S*x11/i.test(line));
}

const SCRATCH_LINES = [
  SCRATCH_DISK,
  `Epilog=${JOB_SCRATCH}`,
  `TaskProlog=${NODE_SPOOL}/conf-cache/${JOB_SCRATCH}`,
];

/** RDMA locks its buffers. A job gets the limit of slurmd, which is none, and not the 8 MiB of its user's login. */
const LOCKED_MEMORY = 'PropagateResourceLimitsExcept=MEMLOCK';

/** SLURM takes only one of the two keys. */
function hasOwnLimits(extra: readonly string[]): boolean {
  return extra.some((line) => /\bPropagateResourceLimits(Except)?\s*=/i.test(line));
}

/** Has slurmstepd log the exit codes of jobs, which has no other log than syslog; see recovery/runs.ts. */
const EXIT_CODES = 'SlurmdSyslogDebug=verbose';

/** Of one user, who leaves as many places in the queue for the others. */
export const USER_JOBS = 10_000;

/** The size of the queue, if an operator has set it. */
export function ownJobCount(extra: readonly string[]): number | undefined {
  const [, count, kilo] =
    [...extra.join('\n').matchAll(/\bMaxJobCount\s*=\s*"?(\d{1,10})(k?)/gi)].at(-1) ?? [];
  return count === undefined ? undefined : Number(count) * (kilo ? 1024 : 1);
}

/** The log of ended jobs, written as each one ends: it lies with the state, so that it follows the controller. */
export const ENDED_LOG = 'ended.log';

/** Until the memory of the nodes is known. */
const MEMORY_PER_CPU = 512;

/**
 * Of each user but root: this many requests at once, and then so many a second; SLURM's commands wait for their turn. One
 * loop of sbatch stays below it, and many at once leave slurmctld time for the other users.
 */
const RATE_LIMIT = 'rl_enable,rl_bucket_size=500,rl_refill_rate=50,rl_log_freq=60';

export function renderSlurmConf(it: ConfigInputs): string {
  const state = it.closed ? 'DOWN' : 'UP';
  const lines = [
    '# Written by node-agent; add lines by the setting workloads.slurm-controller.extra.',
    `ClusterName=${it.cluster}`,
    `SlurmctldHost=${it.hostName}(${it.address})`,
    `SlurmctldPort=${PORTS.controller}`,
    `SlurmdPort=${PORTS.node}`,
    `SrunPortRange=${PORTS.srun}`,
    'SlurmUser=slurm',
    'AuthType=auth/munge',
    // What may come back after a node was lost does so after 20 s, and not after two minutes.
    'AuthInfo=cred_expire=20',
    `StateSaveLocation=${it.stateFolder}`,
    `SlurmdSpoolDir=${NODE_SPOOL}`,
    'SlurmctldPidFile=/run/slurmctld/slurmctld.pid',
    'SlurmdPidFile=/run/slurm/slurmd.pid',
    // Nodes register and disappear dynamically, and get their configuration from here.
    `SlurmctldParameters=enable_configless,${RATE_LIMIT}`,
    'MaxNodeCount=1024',
    ...(ownJobCount(it.extra) === undefined ? [`MaxJobCount=${2 * USER_JOBS}`] : []),
    'TreeWidth=65533',
    'ReturnToService=2',
    'SlurmdTimeout=120',
    // Each holder writes its own name into it.
    'DebugFlags=NO_CONF_HASH',
    // Looked at each second, and not every three to four: machines would idle that long between short jobs.
    // A job with --requeue whose launch the loss of a controller has interrupted would be held until its user saw it.
    'SchedulerParameters=batch_sched_delay=0,nohold_on_prolog_fail',
    'SelectType=select/cons_tres',
    'SelectTypeParameters=CR_Core_Memory',
    `DefMemPerCPU=${it.memory ?? MEMORY_PER_CPU}`,
    'ProctrackType=proctrack/cgroup',
    'TaskPlugin=task/cgroup',
    'JobAcctGatherType=jobacct_gather/cgroup',
    'MpiDefault=pmix',
    'GresTypes=gpu',
    'CliFilterPlugins=lua',
    // A job that was lost with its node runs again only when its user said so.
    'JobRequeue=0',
    'JobSubmitPlugins=lua',
    'JobCompType=jobcomp/filetxt',
    `JobCompLoc=${it.stateFolder}/${ENDED_LOG}`,
    'MailProg=/bin/true',
    ...(it.firstJob === undefined ? [] : [`FirstJobId=${it.firstJob}`]),
    ...(it.adoptsLogins ? ['PrologFlags=Contain'] : []),
    ...(it.isPrivate ? [PRIVATE_DATA] : []),
    ...(hasScratch(it.extra) ? SCRATCH_LINES : []),
    ...(hasOwnLimits(it.extra) ? [] : [LOCKED_MEMORY]),
    ...(it.extra.some((line) => /\bSlurmdSyslogDebug\s*=/i.test(line)) ? [] : [EXIT_CODES]),
    // Also those of the operator's lines.
    ...(it.closed ? ['PartitionName=DEFAULT State=DOWN'] : []),
    ...it.extra,
    ...(it.isFrozen ? ['SchedulerParameters=defer,sched_interval=-1,bf_interval=-1'] : []),
    `PartitionName=all Nodes=ALL Default=YES State=${state}`,
    ...Object.entries(it.partitions).flatMap(([name, label]) => [
      `NodeSet=${name} Feature=${label}`,
      `PartitionName=${name} Nodes=${name} State=${state}`,
    ]),
  ];
  return `${lines.join('\n')}\n`;
}

/** Beside slurm.conf on every node: the lines of gres.conf(5) for its own cards. */
export const GPUS_FILE = 'gpus.conf';

/** The kernel holds jobs to the cores, the memory and the cards that they asked for. */
export const CGROUP_CONF = `# Written by node-agent.
ConstrainCores=yes
ConstrainRAMSpace=yes
ConstrainSwapSpace=yes
ConstrainDevices=yes
`;
