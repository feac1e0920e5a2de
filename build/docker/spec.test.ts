import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { networkArgv, runArgv } from './argv.ts';
import { composeText } from './compose.ts';
import { addressOf, nodesOf, type QuickCluster } from './spec.ts';

const CLUSTER: QuickCluster = {
  name: 'lab',
  image: 'clusteros:1.2.3',
  nodes: 3,
  subnet: '10.90.0.0/16',
  seed: '/state/seed',
  runsPods: false,
  environment: { CLUSTEROS_LOG_LEVEL: 'debug', WIREGUARD_PORT: '5$' },
};

test('node1 is .10, the others follow, and join through node1', () => {
  const nodes = nodesOf(CLUSTER);
  assert.deepEqual(
    nodes.map(({ name, container, address }) => [name, container, address]),
    [
      ['node1', 'lab-node1', '10.90.0.10'],
      ['node2', 'lab-node2', '10.90.0.11'],
      ['node3', 'lab-node3', '10.90.0.12'],
    ],
  );
  assert.equal(nodes[0]?.environment.NODE_JOIN, undefined);
  assert.equal(nodes[2]?.environment.NODE_JOIN, '10.90.0.10');
  assert.equal(nodes[2]?.environment.NODE_NAME, 'node3');
});

test('addresses carry over into the next byte, and an invalid range is refused', () => {
  assert.equal(addressOf('10.90.0.0/16', 50), '10.90.0.59');
  assert.equal(addressOf('192.168.7.128/25', 1), '192.168.7.138');
  for (const subnet of [
    '',
    '10.90.0.0',
    '10.90.0.0/30',
    '10.90.0.1/16',
    '10.900.0.0/16',
    '10.0.0.0/4',
    'x/16',
  ]) {
    assert.throws(() => addressOf(subnet, 1), { code: 'flag.invalid' }, subnet);
  }
});

test('a container has minimal privileges, and only the seed from the host', () => {
  const [node] = nodesOf(CLUSTER);
  assert.ok(node);
  const argv = runArgv(CLUSTER, node);
  const line = argv.join(' ');
  assert.doesNotMatch(line, /privileged|--pid|--ipc|--net(work)? host|seccomp=unconfined|sys\/fs\/cgroup/);
  assert.match(line, /--cap-drop ALL /);
  assert.match(line, /--cgroupns private /);
  assert.deepEqual(volumesIn(argv), [
    '/state/seed:/run/clusteros/seed:ro',
    'lab-node1:/var/lib/clusteros',
    'lab-node1.userdb:/etc/userdb',
    'lab-node1.home:/home',
    'lab-node1.cloud:/var/lib/cloud',
    'lab-node1.rancher:/var/lib/rancher',
    'lab-node1.journal:/var/log/journal',
    'lab-node1.slurmd:/var/spool/slurmd',
    'lab.homes:/home/shared',
    'lab.page:/run/clusteros-page',
  ]);
  assert.equal(argv.at(-1), 'clusteros:1.2.3');
});

test('nodes with pods get an explicit list of further rights, and never --privileged', () => {
  const withPods = { ...CLUSTER, runsPods: true };
  const [node] = nodesOf(withPods);
  const [before] = nodesOf(CLUSTER);
  assert.ok(node && before);
  const further = runArgv(withPods, node).filter((word) => !runArgv(CLUSTER, before).includes(word));
  assert.deepEqual(further, [
    'AUDIT_WRITE',
    'MKNOD',
    'SYS_PTRACE',
    'seccomp=unconfined',
    'NODE_K3S_ENABLED=true',
  ]);
});

test('no argument contains the key', () => {
  const words = nodesOf(CLUSTER).flatMap((node) => runArgv(CLUSTER, node));
  assert.deepEqual(
    words.filter((word) => /CLUSTER_AUTH_KEY|CLUSTER_KEY/.test(word)),
    [],
  );
});

for (const runsPods of [false, true]) {
  test(`the compose file matches the command lines${runsPods ? ', with pods too' : ''}`, () =>
    assertAlike({ ...CLUSTER, runsPods }));
}

function assertAlike(cluster: QuickCluster): void {
  const text = composeText(cluster);
  assert.match(text, /^(#.*\n)*# Needs Docker Compose 2 .*1\.x refuses/);
  const { name, services, networks } = parse(text);
  assert.equal(name, 'lab');
  for (const node of nodesOf(cluster)) {
    const service = services[node.name];
    const argv = runArgv(cluster, node);
    const after = (flag: string) => argv.filter((_, index) => argv[index - 1] === flag);
    assert.deepEqual(service.cap_add, after('--cap-add'));
    assert.deepEqual(service.cap_drop, after('--cap-drop'));
    assert.deepEqual(service.security_opt, after('--security-opt'));
    assert.deepEqual(service.devices, after('--device'));
    assert.deepEqual(service.tmpfs, after('--tmpfs'));
    assert.deepEqual(service.volumes, volumesIn(argv));
    assert.deepEqual([service.networks.mesh.ipv4_address], after('--ip'));
    assert.deepEqual([service.hostname], after('--hostname'));
    assert.equal(service.image, argv.at(-1));
    assert.equal(service.environment.WIREGUARD_PORT, '5$$');
  }
  assert.equal(networks.mesh.ipam.config[0].subnet, '10.90.0.0/16');
  assert.ok(networkArgv(cluster).includes(networks.mesh.name));
}

/** In the short form; one that is created without the cluster's label keeps its long one. */
function volumesIn(argv) {
  return argv
    .filter((_, index) => ['--volume', '--mount'].includes(argv[index - 1]))
    .map((word) => word.replace(/^source=(.+),target=(.+),volume-label=org.clusteros.cluster=lab$/, '$1:$2'));
}
