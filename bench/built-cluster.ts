import { mkdtempDisposableSync } from 'node:fs';
import * as path from 'node:path';
import { run } from '../build/host.ts';
import type * as Forming from '../test/cluster/forming.ts';
import type * as Rig from '../test/cluster/namespaces/cluster.ts';

/** The agent of some sources, built as machines have it. It goes with `made`. */
export async function builtAgent(sources: string, made: AsyncDisposableStack) {
  // Each host has a /tmp of its own.
  const program = path.join(made.use(mkdtempDisposableSync('/var/tmp/cos-agent-')).path, 'node-agent');
  await run([process.execPath, 'build/main.ts', 'agent', '--output', program], { cwd: sources });
  // An agent refuses the settings that a later rig gives it.
  const { createNamespaceCluster }: typeof Rig = await import(
    `${sources}/test/cluster/namespaces/cluster.ts`
  );
  const { formCluster, newKey }: typeof Forming = await import(`${sources}/test/cluster/forming.ts`);
  return {
    program,
    /** Hosts in namespaces, as one settled cluster. */
    async form(hosts: number, nodeYaml?: string): Promise<Rig.NamespaceCluster> {
      const cluster = await createNamespaceCluster({
        hosts,
        seed: { key: newKey(), ...(nodeYaml && { nodeYaml }) },
        program,
      });
      made.defer(() => cluster.dispose());
      await formCluster(cluster.machines);
      return cluster;
    },
  };
}
