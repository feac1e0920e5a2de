// needs: images, cpu 2, memory 7 GiB, deadlines, heavy
/** Notebooks as pods of a real k3s (test/cluster/k3s/real-image.ts), with a real browser. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { k3sDefinition, WITHOUT_K3S } from '../cluster/k3s/real-image.ts';
import { holderOf } from '../cluster/leadership.ts';
import {
  openBrowser,
  runAfterLosing,
  runCell,
  signIn,
  startNotebook,
  WITHOUT_BROWSER,
} from '../cluster/notebooks/browser.ts';
import { classroom, SOON, user } from '../cluster/notebooks/classroom.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const IMAGE = 'example.org/notebook:1';
/** Tests reach no registry: this makes an image of the node's own Python and JupyterLab, as `docker save` writes one. */
const IMPORT_IMAGE = String.raw`
cd "$(mktemp -d -p /var/tmp)"
hub=/usr/lib/clusteros/jupyterhub
programs="/usr/bin/sh /usr/bin/dash /usr/bin/python3*"
libraries=$(ldd $programs /usr/lib/python3*/lib-dynload/*.so $(find $hub -name '*.so') 2>/dev/null |
  sed -n 's|.*=> \(/usr\)\?\(/lib/x86[^ ]*\.so\).*|/usr\2*|p' | sort -u)
tar -cf layer.tar --exclude=kubernetes_asyncio /bin /lib /lib64 /usr/lib64 /usr/lib/*/ld-linux* $programs $libraries \
  /usr/lib/python3.* $hub --no-recursion /tmp
printf '{"architecture":"amd64","os":"linux","config":{"Env":["PATH=%s/bin:/bin"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
  $hub "$(sha256sum layer.tar | cut -c-64)" >config.json
echo '[{"Config":"config.json","RepoTags":["${IMAGE}"],"Layers":["layer.tar"]}]' >manifest.json
tar -c config.json manifest.json layer.tar | /usr/lib/clusteros/k3s/k3s ctr images import -
`;
const skip = depth('notebooks as pods, with SLURM and without', 12) || WITHOUT_K3S || WITHOUT_BROWSER;

/** Three servers, of which the first has the image and takes pods. */
async function withPods(t: TestContext, hub: object, layers: object = {}) {
  const workloads = { 'k3s-server': { components: [] }, jupyterhub: { images: [IMAGE], ...hub } };
  const room = await classroom('coshubpods', '10.113', {
    ...(await k3sDefinition()),
    layers: { k3s: true, ...layers },
    images: [],
    node: { workloads },
  });
  t.after(room.end);
  const browser = await openBrowser(room);
  t.after(browser.end);
  const anyNode = () => room.cluster.machines.find(({ on }) => on) ?? assert.fail();
  const kubectl = (...words: readonly string[]) =>
    anyNode().must(['kubectl', '-n', 'clusteros-notebooks', ...words]);
  const nodeOfPod = () => kubectl('get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}');
  await told(t, room.cluster, async () => {
    const isWhole = async () => (await kubectl('get', 'nodes')).match(/ Ready .*etcd/g)?.length === 3;
    await eventually('Kubernetes has three servers', isWhole, SOON);
    // Only the first node gets the image, which has 400 MB.
    await eventually('the others take no pods', () => kubectl('cordon', 'node2', 'node3'), SOON);
    await anyNode().must(['sh', '-ec', IMPORT_IMAGE], { timeoutMs: SOON.deadlineMs });
  });
  return { room, browser, anyNode, kubectl, nodeOfPod };
}

test('without SLURM a notebook is a pod, and it ends when it is idle', { skip }, async (t) => {
  const { room, browser, anyNode, kubectl } = await withPods(t, { idle: 1 }, { slurm: false });
  await told(t, room.cluster, async () => {
    await user(anyNode(), 'add', 'anna');
    const page = await browser.visit(await user(anyNode(), 'login-link', 'anna'));
    assert.ok(await signIn(page));
    assert.equal(await page.getByLabel('Runs in').inputValue(), IMAGE);
    assert.equal(await page.getByText('SLURM').count(), 0);
    await startNotebook(page, 'Python 3');
    assert.equal(await runCell(page, 'print(6 * 7)'), '42');
    const runs = () => kubectl('get', 'pods', '--field-selector=status.phase=Running', '-o', 'name');
    assert.notEqual(await runs(), '');
    await page.close();
    await eventually('the notebook has ended', async () => (await runs()) === '', SOON);
  });
});

test('a pod keeps its kernel when the node with the hub and the API loses power', { skip }, async (t) => {
  const { room, browser, anyNode, kubectl, nodeOfPod } = await withPods(t, {});
  const { machines } = room.cluster;
  await told(t, room.cluster, async () => {
    const hub = await holderOf(machines, 'jupyterhub');
    const asHub = (...words: readonly string[]) =>
      hub.must([
        'kubectl',
        '--kubeconfig=/run/clusteros/jupyterhub/kubeconfig',
        '-n',
        'clusteros-notebooks',
        ...words,
      ]);
    await eventually('the hub has access', () => asHub('auth', 'can-i', 'create', 'pods'), SOON);
    await assert.rejects(asHub('get', 'secrets'), /Forbidden/);
    await assert.rejects(asHub('run', 'root', '--privileged', `--image=${IMAGE}`), /violates PodSecurity/);

    await user(anyNode(), 'add', 'anna');
    const page = await browser.visit(await user(anyNode(), 'login-link', 'anna'));
    assert.ok(await signIn(page));
    await page.getByLabel('Runs in').selectOption(IMAGE);
    await startNotebook(page, 'Python 3');
    assert.equal(
      await runCell(page, 'import os; x = 41; print(os.getuid(), os.getcwd())'),
      '20000 /home/shared/anna',
    );
    assert.match(
      await kubectl('get', 'pods', '-o', 'jsonpath={..limits}'),
      /"cpu":"1","memory":"(2Gi|2147483648)"/,
    );
    const node = await nodeOfPod();
    await room.cluster.machine(node).must(['test', '-e', '/home/shared/anna/Untitled.ipynb']);

    const { printed, seconds } = await runAfterLosing(['k3s-api', 'jupyterhub'], room, {
      page,
      node,
      code: 'print(x + 1)',
    });
    assert.equal(printed, '42');
    t.diagnostic(`the kernel answered ${seconds} s after the power cut`);

    await user(anyNode(), 'disable', 'anna');
    await eventually('her pod has ended', async () => (await nodeOfPod()) === '', SOON);
  });
});
