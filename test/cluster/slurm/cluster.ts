/** Three containers of the image that are one cluster and take jobs. */
import type { StepName } from '../../../agent/base/config/settings.ts';
import { USUAL } from '../../../agent/base/config/steps.ts';
import { type Engine, findEngine } from '../../../build/docker/engine.ts';
import { findImage } from '../../../build/docker/image.ts';
import { containerName, LABELS } from '../../../build/docker/spec.ts';
import { AGENT_STATE } from '../../../image-layers/base/state.ts';
import { testEngine } from '../../docker/engine.ts';
import { type TestImage, testImage } from '../../images.ts';
import { createDockerCluster, type DockerCluster } from '../docker/cluster.ts';
import { newKey, settled } from '../forming.ts';
import { eventually } from '../waits.ts';
import { preparePeople } from './ledger.ts';

const NODES = 3;
/** Three systems start on two processors that others use too. */
const LIMIT_MS = 300_000;

interface SlurmCluster {
  readonly cluster: DockerCluster;
  readonly engine: Engine;
  /** See `TestEngine`. */
  readonly beside: readonly string[];
  /** Nothing is left of it. */
  end(): Promise<void>;
}

interface SlurmOptions {
  /** Of the target docker; that of other tests unless given. */
  readonly built?: Pick<TestImage, 'image'>;
  /** Three unless given. */
  readonly nodes?: number;
  /** Lines of slurm.conf. */
  readonly extra?: readonly string[];
  /** Pinned unless given; see `withCluster`. */
  readonly timers?: StepName | 'auto';
}

/** @throws Error when they are not one cluster within five minutes, or not idle in SLURM after five more */
export async function slurmCluster(
  name: string,
  subnet: string,
  { built, nodes = NODES, extra = [], timers = USUAL }: SlurmOptions = {},
): Promise<SlurmCluster> {
  const settings = {
    consensus: { expect: nodes, timers },
    ...(extra.length === 0 ? {} : { workloads: { 'slurm-controller': { extra } } }),
  };
  const made = await containers({ name, subnet, settings, machines: nodes, built });
  const { cluster, end } = made;
  try {
    await preparePeople(cluster.machines);
    // Nodes run jobs before all voters are there, without whom the first loss of a machine ends the quorum.
    await settled(cluster.machines, { deadlineMs: LIMIT_MS });
    await allIdle(cluster);
  } catch (error) {
    await end();
    throw error;
  }
  return made;
}

interface Containers {
  readonly name: string;
  readonly subnet: string;
  /** Of `node.yaml`. */
  readonly settings: object;
  readonly machines: number;
  readonly built?: SlurmOptions['built'];
  readonly runsPods?: boolean;
  /** A new one unless given. */
  readonly key?: string;
  /** A command that fills the state folder of a node before its first start. */
  readonly state?: (node: string) => readonly string[];
  /** A folder of this machine that this command sees. */
  readonly shows?: string;
}

/** Containers of the image with one cluster key, as soon as they are started. */
export async function containers({
  name,
  subnet,
  settings,
  machines,
  built,
  runsPods = false,
  key = newKey(),
  state,
  shows,
}: Containers): Promise<SlurmCluster> {
  const { image: file } = built ?? (await testImage('debian-13', 'docker'));
  const engine = await testEngine();
  try {
    const docker = await findEngine({ ...process.env, ...engine.env }, new AbortController().signal);
    const image = await findImage(docker, { named: file, output: '', say: () => {} });
    for (let number = 1; state !== undefined && number <= machines; number += 1) {
      const volume = containerName(name, `node${number}`);
      await docker.run(['volume', 'create', '--label', `${LABELS.cluster}=${name}`, volume]);
      const volumes = ['--volume', `${volume}:${AGENT_STATE}`, '--volume', `${shows}:${shows}:ro`];
      await docker.run([
        'run',
        '--rm',
        '--network=none',
        '--entrypoint=env',
        ...volumes,
        image,
        ...state(`node${number}`),
      ]);
    }
    // JSON is YAML.
    const seed = { key, nodeYaml: JSON.stringify(settings) };
    const cluster = await createDockerCluster({
      engine: docker,
      name,
      image,
      machines,
      seed,
      subnet,
      runsPods,
    });
    const end = async () => {
      await cluster.dispose();
      await engine.end();
    };
    return { cluster, engine: docker, beside: engine.beside, end };
  } catch (error) {
    await engine.end();
    throw error;
  }
}

export async function allIdle({ machines }: DockerCluster): Promise<void> {
  await eventually(
    `${machines.length} nodes wait for jobs`,
    async () => {
      const shown = await machines[0]?.must(['sinfo', '--noheader', '--format=%D %T']);
      if (shown?.trim() !== `${machines.length} idle`) throw new Error(shown);
      return true;
    },
    { deadlineMs: LIMIT_MS, everyMs: 1_000 },
  );
}
