/** Containers with a plain Debian on a network of their own, and an operator's folder that lists them. */
import { loadDefinition } from '../../build/definition/load.ts';
import { tryRun } from '../../build/host.ts';
import { hostSoftware } from '../../build/rollout/adopt/host-software.ts';
import { testEngine } from '../docker/engine.ts';
import { type Owner, operatorDesk } from './desk.ts';
import { loadPlainDebian, startPlainHost } from './plain-debian.ts';

interface LabOptions {
  readonly name: string;
  /** The first three numbers of its addresses. */
  readonly net: string;
  readonly hosts: readonly string[];
}

export async function plainLab(t: Owner, { name, net, hosts: names }: LabOptions) {
  const network = `clusteros-test-${name}`;
  const engine = await testEngine();
  const docker = (...words: string[]) => tryRun(['docker', ...words], { env: engine.env });
  t.after(async () => {
    await docker('rm', '--force', '--volumes', ...names);
    await docker('network', 'rm', network);
    await engine.end();
  });
  const desk = await operatorDesk(t, `name: ${name}\nlayers: {slurm: false}\n`, engine.beside);
  const { packages } = hostSoftware(await loadDefinition(desk.at('cluster.yaml')), 'debian-13');
  await loadPlainDebian(engine, packages);
  await docker('network', 'create', '--subnet', `${net}.0/24`, network);
  const { publicKey } = desk;
  const hosts = await Promise.all(
    names.map((each, index) =>
      startPlainHost(engine, { name: each, address: `${net}.${11 + index}`, network, publicKey }),
    ),
  );
  const lines = hosts.map((host) => `  - {host: ${host.address}, name: ${host.name}}\n`);
  desk.write('machines.yaml', `user: root\nkey: id\nmachines:\n${lines.join('')}`);
  return { ...desk, engine, docker, hosts };
}
