// needs: cpu 0.4, memory 1.5 GiB
/** The pace of a running cluster changes by what an operator writes on one machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareSteps, USUAL } from '../../../agent/base/config/steps.ts';
import { clock } from '../../../build/host.ts';
import { createChecker } from '../../cluster/checker.ts';
import { describeReport } from '../../cluster/checker-report.ts';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

/** A busy machine may have made them slower still. */
const isSlow = (step = USUAL) => compareSteps(step, 'slow') >= 0;

test('slower timers of one voter apply to all, one etcd at a time, without losing writes', {
  skip: depth('timers that an operator changes while the cluster writes', 2),
}, async (t) => {
  await withCluster(
    t,
    { hosts: 3, timers: 'as-set', seed: { key: newKey(), nodeYaml: 'consensus: { expect: 3 }' } },
    async ({ machines }) => {
      await formCluster(machines);
      const checker = createChecker();
      await checker.write(machines);
      await checker.progress('writes are under way', 60_000);
      const [odd] = machines;
      assert.ok(odd);
      await odd.writeFile(odd.paths.config, 'consensus: { timers: slow }\n', 0o600);
      const startMs = clock.monotonicMs();
      // On a busy machine all may be slow already.
      await odd.until('it has read the setting', ({ timers }) => timers?.source === 'settings', 60_000);
      await Promise.all(
        machines.map((machine) =>
          machine.until(
            'its etcd is slow',
            ({ timers, consensus }) => isSlow(timers?.etcd) && consensus?.quorum === true,
            400_000,
          ),
        ),
      );
      t.diagnostic(`slow everywhere after ${((clock.monotonicMs() - startMs) / 1_000).toFixed(0)} s`);
      const said = await odd.agentStatus();
      assert.equal(said.timers?.source, 'settings');
      await machines[1]?.until(
        'it is agreed on',
        ({ timers }) => timers?.source === 'cluster' && isSlow(timers.step),
        60_000,
      );
      await settled(machines);
      t.diagnostic(describeReport(await checker.finish(machines)));
    },
  );
});
