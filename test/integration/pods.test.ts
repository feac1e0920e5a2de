// needs: images, cpu 1.5, memory 4 GiB, deadlines, heavy
/** Pods in containers of an image with a real k3s: see test/cluster/k3s/real-image.ts. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { run, tryRun } from '../../build/host.ts';
import { buildWithK3s, IDLE_IMAGE, WITHOUT_K3S } from '../cluster/k3s/real-image.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { type TestEngine, testEngine } from '../docker/engine.ts';
import { cli } from '../images.ts';

const NAME = 'cospods';
const LIMIT_MS = 900_000;
const SOON = { deadlineMs: 180_000, everyMs: 2_000 };
/** What a kubelet would set for the whole machine. */
const MACHINE = ['vm/overcommit_memory', 'vm/panic_on_oom', 'kernel/panic', 'kernel/panic_on_oops'];
const securityContext = {
  ...{ runAsUser: 65534, runAsNonRoot: true, allowPrivilegeEscalation: false },
  ...{ capabilities: { drop: ['ALL'] }, seccompProfile: { type: 'RuntimeDefault' } },
};
const RESTRICTED = { spec: { containers: [{ name: 'mine', securityContext }] } };

/**
 * Ten busy processes in the control groups of a pod, whose image has no shell, and ten in a job, all on one processor. A
 * kubelet that is silent for 50 s is not Ready.
 */
const COMPETE = `cat >/tmp/busy <<'BUSY'
TIMEFORMAT="$1 %U"
time { for n in $(seq 10); do timeout 65 taskset 1 sh -c 'while :; do :; done' & done; wait; }
BUSY
srun --nodelist=node3 bash /tmp/busy job &
id=$(crictl ps --quiet --name busy)
sh -c 'for group; do echo $$ >$group/cgroup.procs; done; [ $# -gt 0 ] && exec bash /tmp/busy pod' sh $(find /sys/fs/cgroup -type d -name "*$id*") &
sleep 55
kubectl get node node3 --no-headers
sinfo --noheader --nodes=node3 --format=%T
wait`;

describe('a quick cluster with Kubernetes', { skip: WITHOUT_K3S }, () => {
  let folder: string;
  let engine: TestEngine;
  let settings: string[];
  const options = () => ({ env: engine.env, timeoutMs: LIMIT_MS });
  const cluster = (...argv: string[]) => run(cli('cluster', ...argv, '--name', NAME), options());
  /** @returns all that it printed, also when it failed */
  const on = async (node: string, line: string) => {
    const { stdout, stderr } = await tryRun(
      ['docker', 'exec', `${NAME}-${node}`, 'sh', '-c', line],
      options(),
    );
    return stdout + stderr;
  };
  const shows = (node: string, line: string, wanted: RegExp) =>
    eventuallyHolds(`${line} shows ${wanted}`, async () => assert.match(await on(node, line), wanted), SOON);

  before(async () => {
    folder = mkdtempSync(path.join(tmpdir(), 'cos-pods-'));
    engine = await testEngine();
    const image = await buildWithK3s(folder);
    settings = settingsOfMachine();
    await cluster(
      'up',
      '--k3s',
      '--nodes',
      '5',
      '--subnet',
      '10.97.0.0/16',
      '--limit',
      '600',
      '--image',
      image,
    );
  });
  after(async () => {
    await cluster('clean');
    await engine.end();
    rmSync(folder, { recursive: true, force: true });
  });

  test('it runs pods, and changes no setting of the machine', async (t) => {
    const { stdout } = await cluster('test', '--only', 'pods');
    t.diagnostic(stdout.trim());
    assert.match(stdout, /^(10 of 10 checks passed|9 of 10 checks passed, 1 skipped: coredns .*)\n$/);
    assert.deepEqual(settingsOfMachine(), settings);
  });

  test('the kubeconfig of an account works in its namespace, until it is disabled', async () => {
    await on('node2', 'node-agent user add ada');
    await shows('node2', 'node-agent k3s kubeconfig --user ada --server 10.42.255.3 >/tmp/ada', /90 days/);
    const kubectl = 'kubectl --kubeconfig /tmp/ada';
    await shows(
      'node2',
      `${kubectl} run mine ${IDLE_IMAGE} --override-type=strategic --overrides='${JSON.stringify(RESTRICTED)}'`,
      /created/,
    );
    await shows('node2', `${kubectl} get pods`, /mine .* Running/);
    assert.match(await on('node2', `${kubectl} get secrets --namespace kube-system`), /Forbidden/);
    assert.match(await on('node2', `${kubectl} run root --privileged ${IDLE_IMAGE}`), /violates PodSecurity/);
    const expose = `${kubectl} expose pod mine --port=80 --dry-run=server`;
    await shows('node2', `${expose} --external-ip=192.0.2.1`, /only services of the type ClusterIP/);
    assert.match(await on('node2', expose), /exposed/);
    await on('node2', 'node-agent user disable ada');
    await shows('node2', `${kubectl} get pods`, /must be logged in/);
  });

  test('members of k3s-admin may use kubectl, and other accounts may not', async () => {
    await on('node2', 'node-agent user add bo --group k3s-admin && node-agent user add cy');
    await shows('node4', "su bo --command 'kubectl get nodes'", /node5 +Ready/);
    assert.match(await on('node4', "su cy --command 'kubectl get nodes'"), /permission denied/i);
  });

  test('a job goes before busy pods, and neither starves the daemons of the other', async (t) => {
    const placed = `--overrides='{"spec":{"nodeName":"node3"}}'`;
    await shows('node3', `kubectl run busy ${IDLE_IMAGE} ${placed}`, /created/);
    await shows('node3', 'kubectl get pod busy', /Running/);
    const printed = await on('node3', COMPETE);
    t.diagnostic(printed);
    const secondsOf = (who: string) => Number(new RegExp(`^${who} (\\S+)`, 'm').exec(printed)?.[1]);
    assert.ok(secondsOf('job') > 3 * secondsOf('pod'), printed);
    assert.match(printed, /^node3 +Ready .*\n(mixed|allocated)$/m);
    await shows('node3', 'kubectl delete pod busy', /deleted/);
  });

  test('a node that shuts down moves its pods first, and takes pods again when it is back', async () => {
    await shows('node1', `kubectl create deployment web --replicas=1 ${IDLE_IMAGE}`, /created/);
    const pods = 'kubectl get pods --no-headers --output wide';
    await shows('node1', pods, /web.* Running/);
    const [first = ''] = /node\d/.exec(await on('node1', pods)) ?? [];
    const other = first === 'node1' ? 'node2' : 'node1';
    await run(['docker', 'stop', `${NAME}-${first}`], options());
    // Without a drain Kubernetes would wait five minutes.
    await shows(other, pods, new RegExp(`^web.* Running .* (?!${first})node\\d.*\\n$`));
    await run(['docker', 'start', `${NAME}-${first}`], options());
    await shows(other, `kubectl get node ${first}`, / Ready /);
  });

  test('a node that leaves waits for a PodDisruptionBudget, and says so', async () => {
    const pods = 'kubectl get pods --selector app=web --no-headers --output wide';
    await shows('node1', 'kubectl create pdb web --selector app=web --min-available 1', /created/);
    const [leaver = ''] = /node\d/.exec(await on('node1', pods)) ?? [];
    const other = leaver === 'node1' ? 'node2' : 'node1';
    const left = on(leaver, 'node-agent leave --yes');
    await shows(leaver, 'node-agent status', /waiting for pods to move.*default\/web-/s);
    assert.match(await on(other, pods), new RegExp(`^web.* Running .* ${leaver} `));
    await shows(other, 'kubectl delete pdb web', /deleted/);
    await left;
    await shows(other, pods, new RegExp(`^web.* Running .* (?!${leaver})node\\d.*\\n$`));
    await shows(other, `kubectl get node ${leaver}`, /not found/);
  });
});

function settingsOfMachine(): string[] {
  return MACHINE.map((name) => readFileSync(`/proc/sys/${name}`, 'utf8'));
}
