// needs: cpu 0.4, memory 1.5 GiB
/** Accounts of the cluster: the system of every node knows them, whatever node they were changed on. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { AccountsView } from '../../../agent/cluster/accounts/view.ts';
import type { StatusDocument } from '../../../agent/interface/api/view.ts';
import { SSH_KEY } from '../../../agent/testing/ssh-key.ts';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import type { Machine } from '../../cluster/machines.ts';
import { eventually, eventuallyHolds } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const SOON = { deadlineMs: 60_000, everyMs: 100 };
/** Debian's package libnss-systemd adds itself there. */
const ASKS_SYSTEMD = /^passwd:.*\bsystemd\b/m.test(readFileSync('/etc/nsswitch.conf', 'utf8'));

test('an account is the same on every node, also on one that was off', async (t) => {
  const nodeYaml = 'consensus: { expect: 3 }\nusers: [{ name: dean, admin: true }]\n';
  const seed = { key: newKey(), nodeYaml };
  await withCluster(t, { hosts: 3, seed }, async ({ machines }) => {
    await formCluster(machines);
    const [one, two, three] = machines;
    assert.ok(one && two && three);
    await eventually('all have the account of their settings', () => know(machines, 'dean'), SOON);
    await three.powerCut();
    const isLed = ({ consensus }: StatusDocument) => ![undefined, three.name].includes(consensus?.leader);
    for (const machine of [one, two]) await machine.until('one of the two leads', isLed, 120_000);
    await one.writeFile('/tmp/anna.pub', SSH_KEY);

    await one.must(['node-agent', 'user', 'group', 'add', 'students']);
    const add = ['node-agent', 'user', 'add', 'anna', '--ssh-key', '/tmp/anna.pub', '--admin', '--password'];
    await one.must([...add, '--group', 'students'], { input: 'correct horse\n' });
    const addedMs = performance.now();
    await eventually('both have the account', () => know([one, two], 'anna'), SOON);
    t.diagnostic(`on both nodes after ${Math.round(performance.now() - addedMs)} ms`);
    assert.match(await two.readText('/run/userdb/anna.user-privileged'), /"\$y\$.*anna@laptop/);
    if (ASKS_SYSTEMD) {
      const groups = (await two.must(['id', '--groups', '--name', 'anna'])).trim().split(' ');
      assert.deepEqual(groups.sort(), ['anna', 'students', 'sudo']);
      assert.match(await two.must(['getent', 'passwd', '20002']), /^anna:x:20002:20002:/);
    }

    // Whoever is first, no id is given twice.
    await Promise.all(
      [one, two, one, two].map((machine, index) =>
        machine.must(['node-agent', 'user', 'add', `student${index}`]),
      ),
    );
    await two.must(['node-agent', 'user', 'remove', 'student3', '--yes']);
    await two.must(['node-agent', 'user', 'add', 'student3']);
    await eventually(
      'the first node knows the new one',
      async () => (await idsOn(one)).student3 === 20_007,
      SOON,
    );
    assert.equal(new Set(Object.values(await idsOn(one))).size, 6);

    await three.powerOn();
    await eventually('the third has caught up', () => know([three], 'anna', 'student3'), {
      ...SOON,
      deadlineMs: 180_000,
    });
    // The order does not wait for a node that gossip still has as failed.
    await settled(machines);
    await one.must(['node-agent', 'user', 'disable', 'anna']);
    for (const machine of machines) {
      assert.match(await machine.readText('/run/userdb/anna.user'), /"locked":true/);
      assert.doesNotMatch(await machine.readText('/run/userdb/anna.user-privileged'), /ssh-ed25519|\$y\$/);
    }
  });
});

test('fifty accounts that change while each node dies are the same everywhere in the end', {
  skip: depth('fifty accounts while nodes die', 3),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 3 }\n' };
  await withCluster(t, { hosts: 3, seed }, async ({ machines }) => {
    await formCluster(machines);
    let turn = 0;
    /** On the next node, until one confirms it. @param done says that an attempt without an answer had its effect */
    const order = (words: readonly string[], done?: RegExp) => {
      let attempts = 0;
      const attempt = async () => {
        const machine = machines[turn++ % machines.length];
        if (!machine?.on) return false;
        attempts += 1;
        const { code, stderr } = await machine.exec(['node-agent', 'user', ...words]);
        return code === 0 || (attempts > 1 && done?.test(stderr)) || assert.fail(stderr);
      };
      return eventually(words.join(' '), attempt, { ...SOON, deadlineMs: 180_000 });
    };
    await order(['group', 'add', 'students']);
    const fates = ['stays', 'joins', 'joins', 'disabled', 'removed'];
    const people = Array.from({ length: 50 }, (_, index) => `${fates[index % fates.length]}${index}`);

    for (const [round, victim] of machines.entries()) {
      const left = people.filter((_, index) => index % machines.length === round);
      const work = async () => {
        for (let name = left.pop(); name !== undefined; name = left.pop()) {
          if (left.length === 10) await victim.powerCut();
          await order(['add', name], /already/);
          if (name.startsWith('joins')) await order(['group', 'add', 'students', name]);
          if (name.startsWith('disabled')) await order(['disable', name]);
          if (name.startsWith('removed')) await order(['remove', name, '--yes'], /no account/);
        }
      };
      await Promise.all([work(), work(), work(), work()]);
      await victim.powerOn();
      await settled(machines);
    }

    const agree = async () => {
      const all = await Promise.all(
        machines.map((it) => it.must(['sh', '-c', 'cd /run/userdb && grep . *'])),
      );
      assert.equal(new Set(all).size, 1);
      const found = (form: RegExp) => [...(all[0] ?? '').matchAll(form)].map(([, word]) => word).sort();
      const named = (form: RegExp) => people.filter((name) => form.test(name)).sort();
      assert.deepEqual(found(/^([a-z]\w+)\.user:/gm), named(/^(?!removed)/));
      assert.deepEqual(found(/^([a-z]\w+)\.user:.*"locked"/gm), named(/^disabled/));
      assert.deepEqual(found(/^(\w+):students\.membership/gm), named(/^joins/));
      assert.equal(new Set(found(/"uid":(\d+)/g)).size, 40);
    };
    await eventuallyHolds('every node has all that was confirmed', agree, { ...SOON, deadlineMs: 5_000 });
  });
});

async function know(machines: readonly Machine[], ...names: readonly string[]): Promise<boolean> {
  const found = await Promise.all(
    machines.map(async (machine) => (await machine.exec(['ls', '/run/userdb'])).stdout.split('\n')),
  );
  return found.every((files) => names.every((name) => files.includes(`${name}.user`)));
}

async function idsOn(machine: Machine): Promise<Record<string, number>> {
  const { users } = JSON.parse(await machine.must(['node-agent', 'user', 'list', '--json'])) as AccountsView;
  return Object.fromEntries(users.map(({ name, id }) => [name, id]));
}
