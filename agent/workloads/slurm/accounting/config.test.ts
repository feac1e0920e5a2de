import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accounting } from '../../../../image-layers/accounting/layer.ts';
import { DEFAULT_SETTINGS } from '../../../base/config/settings.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import type { Resources } from '../../../cluster/engine/resources.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { accountingWish, startable } from '../settings/accounting.ts';
import { NOTHING } from '../settings/additions.ts';
import { ACCOUNTING, accountingLines, renderClientConf, renderSlurmdbdConf } from './config.ts';

const ADDRESS = '10.42.255.4';

/** A registry with a holder, whose report has this fence. */
function viewWith(reported: string | undefined, isHeld = true): Pick<View, 'get'> {
  const known = {
    facts: { settings: { settings: DEFAULT_SETTINGS } },
    registry: {
      holders: isHeld ? [{ role: ACCOUNTING, id: 'n1', fence: '7', since: '' }] : [],
      reports: reported === undefined ? {} : { [ACCOUNTING]: { fence: reported, summary: '' } },
    },
  };
  return { get: (name) => (known as unknown as Resources)[name as keyof typeof known] as never };
}

test('slurmctld records jobs once slurmdbd is ready, and continues while it is away', () => {
  const lines = accountingLines(ADDRESS);
  const on = { ...NOTHING, extra: [...lines, 'KillWait=60'] };
  assert.deepEqual(accountingWish({ view: viewWith(undefined) }, NOTHING, true), []);
  assert.deepEqual(accountingWish({ view: viewWith('6') }, NOTHING, true), []);
  assert.deepEqual(accountingWish({ view: viewWith('7') }, NOTHING, true), lines);
  assert.deepEqual(accountingWish({ view: viewWith(undefined, false) }, on, true), lines);
  assert.deepEqual(accountingWish({ view: viewWith('7') }, on, false), []);
});

test('slurmdbd listens on the service address, and its database only on a socket', () => {
  const server = renderSlurmdbdConf({ hostName: 'node2', address: ADDRESS });
  assert.match(server, /^DbdHost=node2\nDbdAddr=10\.42\.255\.4\nDbdPort=6819$/m);
  assert.match(server, /^StorageHost=localhost$/m);
  assert.match(renderClientConf('lab', ADDRESS), /^ClusterName=lab$/m);
  const text = accounting.files.map((file) => file.text).join('');
  assert.match(text, / --skip-networking /);
  assert.match(text, /^RestrictAddressFamilies=AF_UNIX$/m);
});

test('slurmctld starts with enforced limits only if it has saved users, or slurmdbd answers', async (t) => {
  const { paths, put } = makeSandbox(t);
  const keeps = async (extra: string[], answers?: boolean) => {
    const asked = async () => answers ?? assert.fail('it must not wait for slurmdbd');
    const taken = await startable({ partitions: {}, extra }, `${paths.state}/slurm`, asked);
    return taken.extra.length === extra.length;
  };
  const plain = [...accountingLines('10.42.255.4')];
  const enforced = [...plain, 'AccountingStorageEnforce=limits'];
  assert.equal(await keeps(plain), false);
  put('state/slurm/last_tres', 'x');
  // The size that 24.11.5 saves without accounting.
  put('state/slurm/assoc_mgr_state', 'x'.repeat(30));
  assert.deepEqual(
    [await keeps(plain), await keeps(enforced, true), await keeps(enforced, false)],
    [true, true, false],
  );
  put('state/slurm/assoc_mgr_state', 'x'.repeat(900));
  assert.equal(await keeps(enforced, false), true);
});
