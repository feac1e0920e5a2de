/**
 * The options of sbatch, kept in the job's own environment: SLURM writes a job's script and environment to its state
 * folder before sbatch returns, so that these two files are enough to submit the job again. Pure.
 */
import { wordsIn } from './raw-text.ts';

const VARIABLE = 'CLUSTEROS_SUBMISSION';
/** Starts the value of that variable on its way to the plugin; the folder of the first submission follows. */
const FROM = 'from=';

/** Has the token of an agent's order while sbatch runs. By its prefix it also passes `--export=NONE`. */
export const AGAIN = 'SLURM_CLUSTEROS_AGAIN';
/** Beside the plugin; see recovery/gate.ts. */
export const GATE = 'gate';

/** Fields of job_submit/lua (https://slurm.schedmd.com/job_submit_plugins.html) and the option of sbatch(1) for each. */
const OPTIONS: Readonly<Record<string, (value: string) => readonly string[]>> = {
  account: (value) => [`--account=${value}`],
  array_inx: (value) => [`--array=${value}`],
  begin_time: (value) => (Number(value) > 0 ? [`--begin=${timeOf(value)}`] : []),
  comment: (value) => [`--comment=${value}`],
  cpus_per_task: (value) => [`--cpus-per-task=${value}`],
  cpus_per_tres: (value) => [`--cpus-per-gpu=${countIn(value)}`],
  dependency: (value) => [`--dependency=${value}`],
  exc_nodes: (value) => [`--exclude=${value}`],
  features: (value) => [`--constraint=${value}`],
  licenses: (value) => [`--licenses=${value}`],
  mail_type: (value) =>
    Number(value) > 0
      ? [`--mail-type=${MAIL_TYPES.filter((_, bit) => Number(value) & (1 << bit)).join()}`]
      : [],
  mail_user: (value) => [`--mail-user=${value}`],
  mem_per_tres: (value) => [`--mem-per-gpu=${countIn(value)}M`],
  min_mem_per_cpu: (value) => [`--mem-per-cpu=${value}M`],
  min_mem_per_node: (value) => [`--mem=${value}M`],
  name: (value) => [`--job-name=${value}`],
  nice: (value) => [`--nice=${Number(value) - NICE_OFFSET}`],
  ntasks_per_node: (value) => [`--ntasks-per-node=${value}`],
  num_tasks: (value) => [`--ntasks=${value}`],
  partition: (value) => [`--partition=${value}`],
  priority: (value) => (value === '0' ? ['--hold'] : []),
  qos: (value) => [`--qos=${value}`],
  req_nodes: (value) => [`--nodelist=${value}`],
  requeue: (value) => [value === '0' ? '--no-requeue' : '--requeue'],
  reservation: (value) => [`--reservation=${value}`],
  shared: (value) => (value === '0' ? ['--exclusive'] : []),
  std_err: (value) => [`--error=${value}`],
  std_in: (value) => [`--input=${value}`],
  std_out: (value) => [`--output=${value}`],
  time_limit: (value) => [`--time=${value}`],
  time_min: (value) => [`--time-min=${value}`],
  tres_per_job: (value) => [`--gpus=${value.replace(/^gres\/gpu:/, '')}`],
  tres_per_node: (value) => [`--gres=${value.replaceAll('gres/', '')}`],
  // The number of processors is also in cpus_per_task, and sbatch accepts it once.
  tres_per_task: (value) => cardsIn(value).map((cards) => `--tres-per-task=${cards}`),
  wckey: (value) => [`--wckey=${value}`],
  work_dir: (value) => [`--chdir=${value}`],
};
/** By their bit: MAIL_JOB_BEGIN and the following of slurm.h. */
const MAIL_TYPES = [
  ...['BEGIN', 'END', 'FAIL', 'REQUEUE', 'TIME_LIMIT', 'TIME_LIMIT_90', 'TIME_LIMIT_80', 'TIME_LIMIT_50'],
  ...['STAGE_OUT', 'ARRAY_TASKS', 'INVALID_DEPEND'],
];
/** Set by slurmctld from the credential of sbatch. Every value is an id, also 65534. */
const IDS = ['user_id', 'group_id'] as const;
/** Two fields that make one option. */
const NODES = ['min_nodes', 'max_nodes'] as const;
/** Set for a heterogeneous job, whose parts are described separately. */
const PART = 'het_job_offset';
/** NICE_OFFSET of slurm.h. */
const NICE_OFFSET = 0x8000_0000;

/**
 * The plugin that slurmctld asks about each job. A value that nobody set is NO_VAL (slurm.h), which is
 * 16 or 32 bits of ones less one. Arguments of the script come in order, as `argument`. It follows user-limits.lua.in.
 *
 * @param folder in which it lies
 */
export const jobSubmitPlugin = (
  folder: string,
) => `-- Written by node-agent: keeps in each batch job what it was submitted with.
local FIELDS = { ${[...Object.keys(OPTIONS), ...NODES, PART].map((name) => `"${name}"`).join(', ')} }
local UNSET = { ["65534"] = true, ["4294967294"] = true, ["18446744073709551614"] = true, ["1.844674407371e+19"] = true }

local function encode(value)
  return (tostring(value):gsub("[^%w._~-]", function(c) return string.format("%%%02X", c:byte()) end))
end

-- These stand unquoted in the log of ended jobs, which has a line for each job.
local LOGGED = { work_dir = "working directory", account = "account", wckey = "wckey", partition = "partition", reservation = "reservation" }

local function plain(desc)
  if desc.name ~= nil then desc.name = desc.name:gsub("%c", "?"):gsub(" JobState=", " JobState?") end
  for field, title in pairs(LOGGED) do
    if (desc[field] or ""):find("%c") then
      slurm.log_user("the name of the %s contains a control character: rename it", title)
      return false
    end
  end
  return true
end

local function gate_token()
  local file = io.open("${folder}/${GATE}")
  local token = file and file:read("*a")
  if file then file:close() end
  return token
end

function slurm_job_submit(desc, parts, uid)
  if not plain(desc) then return slurm.ERROR end
  -- Only the first part of a heterogeneous job has the script.
  local is_part = desc.${PART} ~= nil and not UNSET[tostring(desc.${PART})]
  local again = (desc.script ~= nil or is_part) and desc.environment["${AGAIN}"]
  local token = gate_token()
  if token ~= nil and (token == "" or again ~= token) then
    slurm.log_user("the controller has moved, and is restoring the queue")
    return EAGAIN
  end
  -- A job that a recovery puts back was within the limits.
  local refusal = token == nil and over_limit(desc)
  if refusal then return refusal end
  if desc.script == nil and not is_part then return slurm.SUCCESS end
  if again then desc.environment["${AGAIN}"] = "" end
  local from = (desc.environment["${VARIABLE}"] or ""):match("^${FROM}(.+)")
  if from ~= nil then desc.environment["SLURM_SUBMIT_DIR"] = from end
  local said = { ${IDS.map((name) => `"${name}=" .. encode(desc.${name})`).join(', ')} }
  for _, name in ipairs(FIELDS) do
    local value = desc[name]
    if value ~= nil and not UNSET[tostring(value)] then said[#said + 1] = name .. "=" .. encode(value) end
  end
  local at = 1
  while desc.argv ~= nil and desc.argv[at] ~= nil do
    said[#said + 1] = "argument=" .. encode(desc.argv[at])
    at = at + 1
  end
  desc.environment["${VARIABLE}"] = table.concat(said, "&")
  return slurm.SUCCESS
end

function slurm_job_modify(desc, job, parts, uid)
  if not plain(desc) then return slurm.ERROR end
  return slurm.SUCCESS
end

return slurm.SUCCESS
`;

/** All that it takes to run sbatch again. */
export interface Submission {
  readonly owner: { readonly user: number; readonly group: number };
  readonly name: string;
  /** Options of sbatch; a heterogeneous job has some for each part. */
  readonly parts: readonly (readonly string[])[];
  /** Undefined where `--wrap` is among the options. */
  readonly script: Uint8Array | undefined;
  /** Of the script. */
  readonly args: readonly string[];
  /** Values that the options or the script set, and that change with the job's number. */
  readonly array: string | undefined;
  readonly comment: string | undefined;
  readonly dependency: string | undefined;
  /** Its user has chosen when it starts at the earliest. */
  readonly hasBegin: boolean;
  /** Octal, for the files that it makes. */
  readonly umask: string;
  /** What its processes get, without our own variable. */
  readonly environment: readonly string[];
}

/** What the plugin has kept of a job, or of one part of a heterogeneous one. */
export interface Part extends Omit<Submission, 'owner' | 'parts' | 'script'> {
  readonly options: readonly string[];
  /** Undefined when the record lacks one of the two ids. */
  readonly owner: Submission['owner'] | undefined;
  /** Which part it is, from 0; undefined for any other job. */
  readonly offset: number | undefined;
}

/**
 * From the file `environment` of a job: a count of 32 bits, then strings that end with a zero.
 *
 * @returns undefined when it was submitted without our plugin
 */
export function partIn(file: Buffer): Part | undefined {
  const environment = wordsIn(file.subarray(4)).filter(Boolean);
  const own = environment.find((line) => line.startsWith(`${VARIABLE}=`));
  if (own === undefined) return undefined;
  const said = new URLSearchParams(own.slice(VARIABLE.length + 1).replaceAll('+', '%2B'));
  const [least, most] = NODES.map((name) => said.get(name));
  const options = [...said].flatMap(([name, value]) => OPTIONS[name]?.(value) ?? []);
  if (least) options.push(`--nodes=${least}${most ? `-${most}` : ''}`);
  const [user, group] = IDS.map((name) => /^\d{1,10}$/.exec(said.get(name) ?? '')?.[0]);
  return {
    options,
    args: said.getAll('argument'),
    owner:
      user === undefined || group === undefined ? undefined : { user: Number(user), group: Number(group) },
    name: said.get('name') ?? '',
    offset: said.has(PART) ? Number(said.get(PART)) : undefined,
    array: said.get('array_inx') ?? undefined,
    comment: said.get('comment') ?? undefined,
    dependency: said.get('dependency') ?? undefined,
    hasBegin: Number(said.get('begin_time')) > 0,
    umask: /^SLURM_UMASK=(0?[0-7]{3})$/m.exec(environment.join('\n'))?.[1] ?? '022',
    environment: environment.filter((line) => line !== own),
  };
}

/**
 * The environment of the sbatch that submits a job again, which passes it on to the job. sbatch sets SLURM_SUBMIT_DIR to
 * its own folder; the plugin puts the first one back.
 *
 * @param order has the controller's address, for a node where no slurmd has fetched the configuration
 */
export function environmentAgain(
  { environment }: Pick<Submission, 'environment'>,
  { controller, token }: { readonly controller: string; readonly token: string },
): readonly string[] {
  const from = environment.find((line) => line.startsWith('SLURM_SUBMIT_DIR='))?.replace(/^\w+=/, '') ?? '';
  // The first names a file of another node, the last has sbatch wait for the end of the job.
  const kept = environment.filter((line) => !/^(?:SLURM_CONF|SLURM_CONF_SERVER|SBATCH_WAIT)=/.test(line));
  // Of two with one name, the later counts.
  return [...kept, `SLURM_CONF_SERVER=${controller}`, `${VARIABLE}=${FROM}${from}`, `${AGAIN}=${token}`];
}

/** `gres/gpu:4`, the only one that SLURM counts by. */
function countIn(value: string): string {
  return value.replace(/^.*:/, '');
}

/** `cpu=2,gres/gpu=1` */
function cardsIn(value: string): readonly string[] {
  return value.split(',').filter((part) => part.startsWith('gres/'));
}

function timeOf(seconds: string): string {
  return new Date(Number(seconds) * 1000).toISOString().slice(0, 19);
}
