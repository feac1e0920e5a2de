import * as path from 'node:path';
import { files, hardware } from '../../../base/host.ts';
import { NODE_SPOOL, SCRATCH_DISK } from '../config.ts';
import { type Gpus, gpusAmong } from './gpus.ts';
import { type Hardware, scratchOn } from './hardware.ts';

/** Each has a folder for every graphics device: https://docs.kernel.org/gpu/amdgpu/driver-misc.html */
const GRAPHICS = '/sys/class/drm';
/** What sysfs says that its files have. */
const PAGE_BYTES = 4096;

/** A copy of /proc/cpuinfo, which the agent's unit hides: see image-layers/slurm/. */
const CPU_INFO = '/run/clusteros/cpuinfo';
/** A page for each of the 8192 processors that Linux supports. */
const CPU_INFO_BYTES = 8192 * PAGE_BYTES;

const CONFIG_BYTES = 1024 * 1024;

/** Cards come when a driver is installed; the rest stays as it is until the machine is off. */
export async function findHardware(): Promise<Hardware> {
  return {
    gpus: await findGpus(),
    processors: hardware.processors(),
    model: await findModel(),
    memory: Math.floor(hardware.memoryBytes() / 2 ** 20),
    scratch: await findScratch(),
  };
}

/** An older controller, or an operator, has slurmd measure another folder: SLURM would drain a node that promised more. */
async function findScratch(): Promise<number | undefined> {
  if ((await files.look(path.join(NODE_SPOOL, 'scratch'))) === undefined) return undefined;
  const fetched = await files.readLimited(path.join(NODE_SPOOL, 'conf-cache/slurm.conf'), CONFIG_BYTES);
  if (fetched !== undefined && !fetched.bytes.includes(`\n${SCRATCH_DISK}\n`)) return undefined;
  return scratchOn(await files.totalBytes(NODE_SPOOL));
}

async function findModel(): Promise<string> {
  const text = (await files.readLimited(CPU_INFO, CPU_INFO_BYTES))?.bytes.toString('utf8') ?? '';
  return /^model name\s*: (.*)$/m.exec(text)?.[1] ?? '';
}

/** The graphics cards whose drivers are loaded. */
async function findGpus(): Promise<Gpus> {
  const names = await namesIn('/dev');
  const amdMemory: Record<string, number> = {};
  for (const name of names.includes('kfd') ? await namesIn(GRAPHICS) : []) {
    if (!/^renderD\d+$/.test(name)) continue;
    const file = path.join(GRAPHICS, name, 'device/mem_info_vram_total');
    amdMemory[name] = Number((await files.readLimited(file, PAGE_BYTES))?.bytes.toString('utf8') ?? 0);
  }
  return gpusAmong({ names, amdMemory });
}

async function namesIn(folder: string): Promise<readonly string[]> {
  return ((await files.list(folder)) ?? []).map(({ name }) => name);
}
