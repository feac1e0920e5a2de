/**
 * Whether the image's SLURM has the long options that a node passes to it. The programs are read, not run: that takes
 * neither root nor their architecture. getopt_long(3) needs each name as a string. The linker may keep one as the end of
 * a longer string, so a name that ends another string counts as present.
 */
import type { ImageFiles, TreeFault } from './image-files.ts';
import { findProgram } from './programs.ts';

const words = (text: string) => text.trim().split(/\s+/);

/** A test compares them with the code of the agent and of the notebooks. */
export const SLURM_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  sacctmgr: words('immediate noheader parsable2'),
  sbatch: words(`
    account array begin chdir comment constraint cpus-per-gpu cpus-per-task dependency error exclude exclusive gid gpus
    gres hold input job-name licenses mail-type mail-user mem mem-per-cpu mem-per-gpu nice no-requeue nodelist nodes ntasks
    ntasks-per-node output parsable partition propagate qos requeue reservation time time-min tres-per-task uid wckey`),
  scancel: words('name quiet state user'),
  scontrol: words('oneliner'),
  sinfo: words('Format Node format noheader partition'),
  slurmctld: words('systemd'),
  slurmd: words('conf conf-server'),
  squeue: words('Format all array format jobs name nodelist noheader sort states user'),
};

/** sbatch shares its options with srun and salloc, in this library. */
const LIBRARY = 'libslurmfull.so';
const ELF = Buffer.from('\x7fELF', 'latin1');

/** @param version of the package, for the message */
export async function slurmFaults(image: ImageFiles, version: string): Promise<TreeFault[]> {
  const faults: TreeFault[] = [];
  for (const [program, options] of Object.entries(SLURM_OPTIONS)) {
    const parts = await partsOf(image, program);
    const lacking = options.filter((option) => parts?.every((part) => !part.includes(`${option}\0`)));
    if (lacking.length === 0) continue;
    faults.push({
      cause: `${program} of SLURM ${version} lacks ${lacking.map((name) => `--${name}`).join(', ')}, which the node agent passes`,
      fix: 'use another base, or omit SLURM: layers: {slurm: false}; report it with this output',
    });
  }
  return faults;
}

/** Undefined for a program that is absent, that is a script, or whose library lies elsewhere: nothing is known of it. */
async function partsOf(image: ImageFiles, program: string): Promise<Buffer[] | undefined> {
  const file = findProgram(image, program);
  const bytes = file === undefined ? undefined : await image.bytes(file);
  if (!bytes?.subarray(0, ELF.length).equals(ELF)) return undefined;
  if (program !== 'sbatch' || !bytes.includes(LIBRARY)) return [bytes];
  const library = libraryFolders(image)
    .map((folder) => `${folder}/${LIBRARY}`)
    .find(image.stat);
  const shared = library === undefined ? undefined : await image.bytes(library);
  return shared && [bytes, shared];
}

/** Such as /usr/lib/x86_64-linux-gnu/slurm-wlm. */
function libraryFolders(image: ImageFiles): string[] {
  const architectures = image.list('/usr/lib').filter((name) => name.endsWith('-linux-gnu'));
  return ['/usr/lib', ...architectures.map((name) => `/usr/lib/${name}`)].flatMap((folder) =>
    image
      .list(folder)
      .filter((name) => name.startsWith('slurm'))
      .map((name) => `${folder}/${name}`),
  );
}
