// needs: images, cpu 1.5, memory 5 GiB, deadlines, heavy
/** The course of docs/guides/course.md, in containers, with a real browser on their LAN. */
import assert from 'node:assert/strict';
import * as path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { holderOf } from '../cluster/leadership.ts';
import type { Machine } from '../cluster/machines.ts';
import {
  type Browser,
  openBrowser,
  picture,
  runAfterLosing,
  runCell,
  signIn,
  startNotebook,
  WITHOUT_BROWSER,
} from '../cluster/notebooks/browser.ts';
import { type Classroom, classroom, SOON, user } from '../cluster/notebooks/classroom.ts';
import { told } from '../cluster/transcript.ts';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { ROOT } from '../images.ts';

const DEFINITION = {
  layers: { job_logins: true },
  environments: { science: path.join(ROOT, 'examples/environments/science.lock') },
};
const STUDENTS = 'anna ben cleo dan eva finn gus hana ivo jo'.split(' ');
const PASSWORD = 'a long one, for anna';
const skip = depth('a course with notebooks in a real browser', 10) || WITHOUT_BROWSER;

describe('a course with notebooks', { skip }, () => {
  let room: Classroom;
  let browser: Browser;
  const anyNode = () => room.cluster.machines.find(({ on }) => on) ?? assert.fail();
  const opens = async (link: string) => {
    const page = await browser.visit(link);
    return signIn(page).finally(() => page.close());
  };

  before(async () => {
    room = await classroom('cosnotebooks', '10.98', DEFINITION);
    browser = await openBrowser(room);
    for (const name of STUDENTS) await user(anyNode(), 'add', name);
  });
  after(async () => {
    await browser?.end();
    await room?.end();
  });

  test('a link logs in once, as its account, until it is replaced or expires', async () => {
    const replaced = await user(anyNode(), 'login-link', 'ben');
    const link = await user(anyNode(), 'login-link', 'ben');
    const expired = await user(anyNode(), 'login-link', 'cleo');
    assert.equal(await opens(replaced), false);
    assert.equal(await opens(link.replace('#ben', '#cleo')), false);
    assert.deepEqual((await Promise.all([opens(link), opens(link)])).sort(), [false, true]);
    const hub = await holderOf(room.cluster.machines, 'jupyterhub');
    await hub.must(['sed', '-i', 's/"until":[0-9]*/"until":1/', '/etc/userdb/cleo.login-link']);
    assert.equal(await opens(expired), false);
    assert.ok(!(await hub.must(['journalctl', '--output=cat'])).includes(link.slice(-32)));
  });

  test('the browser of a removed account does not get into the next one of that name', async () => {
    const page = await browser.visit(await user(anyNode(), 'login-link', 'dan'));
    assert.ok(await signIn(page));
    await user(anyNode(), 'remove', 'dan', '--yes');
    await user(anyNode(), 'add', 'dan');
    assert.ok(await opens(await user(anyNode(), 'login-link', 'dan')));
    await page.goto('/hub/home');
    assert.match(page.url(), /\/hub\/login/);
    await page.close();
  });

  test('a password that is set in the hub ends the logins of other browsers', async () => {
    await user(anyNode(), 'add', 'first.last', '--uid', '3417');
    const visit = async () => browser.visit(await user(anyNode(), 'login-link', 'first.last'));
    const pages = [];
    for (let count = 0; count < 2; count += 1) {
      pages.push(await visit());
      assert.ok(await signIn(pages[count]));
    }
    const [left, page] = pages;
    await page.getByRole('link', { name: 'Password' }).click();
    for (const label of ['New password', 'Repeat it']) await page.getByLabel(label).fill(PASSWORD);
    await page.getByRole('button', { name: 'Change password' }).click();
    await page.getByRole('link', { name: 'Log in again' }).waitFor();
    const isOut = async () => (await left.goto('/hub/home')).url().includes('/hub/login');
    await eventually('the other browser is logged out', isOut, SOON);
    await page.getByRole('link', { name: 'Log in again' }).click();
    assert.ok(await signIn(page, 'First.Last', PASSWORD));
    assert.ok(await isOut());
    for (const one of pages) await one.close();
  });

  test('SSH reaches login nodes, and other nodes only as a part of a job', async () => {
    const [from, to] = [room.cluster.machine('node1'), room.cluster.machine('node2')];
    // Containers start none. After a few refusals it would drop every connection from that node for a while.
    const sshd = 'systemd-run /usr/sbin/sshd -D -oPerSourcePenalties=no';
    await to.must(['sh', '-c', `ssh-keygen -A && mkdir -p /run/sshd && ${sshd}`]);
    await from.must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-Ccourse', '-f', '/tmp/key']);
    for (const name of ['eva', 'finn']) await user(from, 'key', 'add', name, '/tmp/key.pub');
    await user(from, 'group', 'add', 'sudo', 'finn');
    const ssh = (name: string) =>
      from.must([
        'ssh',
        '-i',
        '/tmp/key',
        '-oStrictHostKeyChecking=accept-new',
        `${name}@node2`,
        'cat /proc/self/cgroup',
      ]);
    const limit = { ...SOON, deadlineMs: 60_000 };
    await eventually('an administrator gets in', () => ssh('finn'), limit);
    await assert.rejects(ssh('eva'), /no active jobs/);
    await from.must(['runuser', '-u', 'eva', '--', 'sbatch', '-wnode2', '-D/tmp', '--wrap=sleep 600']);
    assert.match(await eventually('her job lets her in', () => ssh('eva'), limit), /step_extern/);
    await from.must(['scancel', '--user=eva']);
    await eventually('her job has ended', async () => (await nodeOfJob(from, 'eva')) === '', SOON);
    await assert.rejects(ssh('eva'), /no active jobs/);
    await from.must(['node-agent', 'label', 'node2', 'login=yes']);
    await eventually('a login node lets her in', () => ssh('eva'), limit);
  });

  test('SSH refuses a removed key, and a disabled or removed account even with a key of its own', async () => {
    const [from, to] = [room.cluster.machine('node1'), room.cluster.machine('node2')];
    const ssh = (name: string) =>
      from.must(['ssh', '-i/tmp/key', '-oBatchMode=yes', `${name}@node2`, 'true']);
    const refuses = (name: string) =>
      eventuallyHolds(`${name} is refused`, () => assert.rejects(ssh(name), /denied|closed/), SOON);
    await user(from, 'key', 'remove', 'eva', 'course');
    await refuses('eva');
    const own = 'mkdir -p ~/.ssh && cat >~/.ssh/authorized_keys';
    await to.must(['runuser', '-l', 'finn', '-c', own], { input: await from.readText('/tmp/key.pub') });
    await user(from, 'key', 'remove', 'finn', 'course');
    await eventuallyHolds(
      'his key is gone',
      () => assert.rejects(to.readText('/etc/userdb/finn.ssh-keys')),
      SOON,
    );
    await ssh('finn');
    await user(from, 'disable', 'finn');
    await refuses('finn');
    await user(from, 'remove', 'finn', '--yes');
    await refuses('finn');
  });

  test('a kernel keeps its variables when the node with hub, queue and address loses power', (t) =>
    told(t, room.cluster, async () => {
      await anyNode().must(['node-agent', 'user', 'passwd', 'anna'], { input: `${PASSWORD}\n` });
      const used = await user(anyNode(), 'login-link', 'gus');
      const linked = await browser.visit(used);
      await picture(linked, 'login');
      assert.ok(await signIn(linked));
      await linked.close();

      const page = await browser.visit('/');
      assert.equal(await signIn(page, 'anna', 'wrong'), false);
      assert.ok(await signIn(page, 'anna', PASSWORD));
      await picture(page, 'form');
      await startNotebook(page, 'science');
      const node = await runCell(
        page,
        'import numpy, socket\nx = numpy.arange(7)\nprint(socket.gethostname())',
      );
      assert.equal(node, await nodeOfJob(anyNode(), 'anna'));

      await runCell(page, 'print(x.sum())');
      await picture(page, 'notebook');
      assert.match(await runCell(page, '!pip --version'), /^pip .*\/environments\/science\//);
      const job = `sbatch -Q --wait -w${node} -ojob.out --wrap 'srun env'; grep -cE '^SLURM_STEP_ID=|API_TOKEN' job.out`;
      assert.equal(await runCell(page, `!${job}`), '1');
      assert.equal(await runCell(page, "!grep -c '^.E ' ~/.jupyter-notebook.log"), '0');

      const roles = ['slurm-controller', 'jupyterhub', 'lan-address'];
      const { printed, seconds } = await runAfterLosing(roles, room, {
        page,
        node,
        code: 'print(2 * x.sum())',
      });
      assert.equal(printed, '42');
      t.diagnostic(`the kernel answered ${seconds} s after the power cut`);
      assert.equal(await opens(used), false);
      assert.equal(await nodeOfJob(anyNode(), 'anna', '--states=RUNNING'), node);

      await user(anyNode(), 'disable', 'anna');
      await eventually(
        'her notebook has ended',
        async () => (await nodeOfJob(anyNode(), 'anna')) === '',
        SOON,
      );
      await page.goto('/hub/spawn');
      assert.equal(await signIn(page, 'anna', PASSWORD), false);
    }));
});

/** Empty when there is none. */
async function nodeOfJob(machine: Machine, name: string, ...options: readonly string[]): Promise<string> {
  const argv = ['squeue', '--noheader', `--user=${name}`, '--format=%N', ...options];
  return (await machine.must(argv, { timeoutMs: 60_000 })).trim();
}
