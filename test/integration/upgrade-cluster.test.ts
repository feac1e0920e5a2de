// needs: images, cpu 2, memory 8 GiB, deadlines, heavy
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { lastEvent } from '../images.ts';
import { writtenStatus } from '../nodes.ts';
import { release } from '../promises/release.ts';
import {
  identityOf,
  mustRollOut,
  SLOWLY,
  shell,
  slotOf,
  startLab,
  untilUpgrade,
  withLogs,
} from '../upgrade/lab.ts';
import { projectOf } from '../upgrade/project.ts';

const skip = depth("three machines of e3b34e43 go to today's image and back, under jobs", 50);
const HOUR_MS = 3_600_000;
const FIXED = '169.254.7.7/16';
const NODES = [
  { name: 'n1', firmware: 'bios', network: { enp0s17: { addresses: [FIXED] } } },
  { name: 'n2', firmware: 'uefi' },
  { name: 'n3', firmware: 'secureboot' },
];
/** On the state partition. */
const LEDGER = '/home/ledger';

/** A job every minute, from a node that answers. Each try has its own tag: a lost answer may hide an accepted job. */
function streamJobs(machines) {
  const accepted = [];
  let [tag, pending] = [0, undefined];
  const submit = async () => {
    const node = machines[++tag % machines.length];
    if (!(await node.guest.answers(3_000))) return;
    const job = `echo begin >>${LEDGER}/${tag}; sleep 15; echo end >>${LEDGER}/${tag}`;
    const words = ['--mem=10', '--chdir=/', '--output=/dev/null', `--wrap=${job}`];
    await node.guest.must(['setpriv', '--reuid=anna', '--regid=anna', '--clear-groups', 'sbatch', ...words], {
      timeoutMs: 120_000,
    });
    accepted.push(`${tag}`);
  };
  const timer = setInterval(() => {
    pending ??= Promise.allSettled([submit()]).then(() => {
      pending = undefined;
    });
  }, 60_000).unref();
  return async () => {
    clearInterval(timer);
    await pending;
    return accepted;
  };
}

test("three machines of e3b34e43 go to today's image and back, and each job runs once", {
  skip,
}, async (t) => {
  const old = await release('e3b34e43');
  const { image } = lastEvent(await old.build(old.folder, 'image', '--json', '--base', 'debian-13'));
  const project = await projectOf(t);
  await using lab = await startLab(project, image, NODES);
  const { machines } = lab;
  const [first] = machines;
  const all = (look) => Promise.all(machines.map(look));
  await withLogs(lab, async () => {
    await eventually(
      'three voters',
      async () => (await writtenStatus(first)).consensus.voters.length === 3,
      SLOWLY,
    );
    await shell(first, 'node-agent user add anna');
    await all((node) =>
      shell(node, `mkdir -m 777 ${LEDGER}; echo "# $(hostname)" >>/etc/clusteros/node.yaml`),
    );
    const facts = async () => [
      await all(identityOf),
      await all((node) => shell(node, 'id -u anna; tail -n 1 /etc/clusteros/node.yaml')),
      await shell(first, `ip address | grep -o ${FIXED}`),
    ];
    const before = await eventually('all know the account', facts, SLOWLY);
    // Nothing may depend on the seed again.
    for (const { spec } of machines)
      writeFileSync(spec.disks.at(-1).file, Buffer.alloc(65_536), { flag: 'r+' });
    const bundle = await project.build('b', 'upgrade-qcow2');
    const endJobs = streamJobs(machines);

    t.diagnostic(JSON.stringify(await mustRollOut(lab, bundle, '--yes')));
    await all((node) => untilUpgrade(node, /upgrade to \w+ is done$/, HOUR_MS));
    assert.deepEqual(await all(slotOf), ['4', '4', '4']);
    assert.deepEqual(await facts(), before);

    await shell(first, 'node-agent upgrade rollback --yes');
    await all((node) => untilUpgrade(node, /rollback from \w+ is done$/, HOUR_MS));
    assert.deepEqual(await all(slotOf), ['3', '3', '3']);
    assert.deepEqual(await facts(), before);

    const accepted = await endJobs();
    await eventuallyHolds(
      'the queue is empty',
      async () => assert.equal(await shell(first, 'squeue -h'), ''),
      SLOWLY,
    );
    // A node may have had no job.
    const ledgers = await all((node) => shell(node, `cd ${LEDGER}; grep -r . || [ $? = 1 ]`));
    const lines = ledgers.filter(Boolean).join('\n').split('\n');
    const tags = new Set([...accepted, ...lines.map((line) => line.split(':')[0])]);
    assert.deepEqual(lines.sort(), [...tags].flatMap((tag) => [`${tag}:begin`, `${tag}:end`]).sort());
    assert.ok(accepted.length > 10);
    t.diagnostic(`${accepted.length} jobs`);
    const events = await all((node) => shell(node, 'cat /var/lib/clusteros/events.jsonl'));
    assert.doesNotMatch(events.join(), /voter\.removed/);
    t.diagnostic(
      (
        await all((node) => shell(node, 'journalctl -u node-agent | grep -E "fetched chunks|quorum" || true'))
      ).join('\n'),
    );
  });
});
