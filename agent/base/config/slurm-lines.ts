import * as z from 'zod';

const OURS = 'node-agent manages this setting';
const NAMED =
  'nodes are dynamic: select them by label, NodeSet=few Feature=disk=ssd and PartitionName=x Nodes=few';
const A_FILE = 'it needs a separate file, which nodes do not have';

/** Keys of slurm.conf(5) that an operator cannot set, and why; SLURM ignores their case. */
const RESERVED: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    [
      ...['ClusterName', 'ControlMachine', 'ControlAddr', 'BackupController', 'BackupAddr'],
      ...['SlurmctldHost', 'SlurmctldAddr', 'SlurmctldPort', 'SlurmdPort', 'SrunPortRange', 'SlurmUser'],
      ...['SlurmdUser', 'AuthType', 'AuthInfo', 'AuthAltTypes', 'CredType', 'StateSaveLocation'],
      ...['SlurmdSpoolDir', 'SlurmctldPidFile', 'SlurmdPidFile', 'SlurmctldParameters', 'TreeWidth'],
      ...['SelectType', 'JobSubmitPlugins', 'CliFilterPlugins', 'JobCompType', 'JobCompLoc', 'FirstJobId'],
      ...['SlurmctldLogFile', 'PluginDir', 'GresTypes'],
    ].map((key) => [key.toLowerCase(), OURS]),
  ),
  include: A_FILE,
  topologyplugin: A_FILE,
  burstbuffertype: A_FILE,
  jobcontainertype: A_FILE,
  nodename: 'nodes register themselves with the controller',
  downnodes: NAMED,
};

/** Why a line of slurm.conf cannot be an operator's; undefined when it can. Pure. */
function objectionTo(line: string): string | undefined {
  if (/\\\s*$/.test(line)) return 'a trailing backslash would continue on the next line';
  // One line may hold several keys, with blanks before the sign.
  for (const [, key = '', value = ''] of line.matchAll(/([\w.]+)\s*[-+*/]?=\s*("[^"]*"|\S*)/g)) {
    const why = Object.hasOwn(RESERVED, key.toLowerCase()) ? RESERVED[key.toLowerCase()] : undefined;
    if (why !== undefined) return `${key}: ${why}`;
    if (/^partitionname$/i.test(key) && value.toLowerCase() === 'all') {
      return 'PartitionName=all already contains every node; add another partition';
    }
    if (/^nodeset$/i.test(key) && /\sNodes\s*=/i.test(line)) return `NodeSet: ${NAMED}`;
  }
  return undefined;
}

/** A line of slurm.conf(5) without keys that the cluster depends on. SLURM itself checks the rest. */
export const slurmLine = z
  .string()
  .regex(/^[A-Za-z]\w*=[^\r\n]+$/, 'expected a line of slurm.conf, such as KillWait=60')
  .superRefine((line, context) => {
    const objection = objectionTo(line);
    if (objection !== undefined) context.addIssue({ code: 'custom', message: objection });
  });
