import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNotebooks } from './notebooks.ts';

test("the partition of notebooks inherits the operator's defaults, and yields to their own", () => {
  const extra = ['PartitionName=DEFAULT MaxTime=60'];
  assert.deepEqual(withNotebooks({ partitions: {}, extra }, 4).slice(1), [
    ...extra,
    'PartitionName=notebooks Nodes=ALL OverSubscribe=FORCE:4 PriorityTier=0',
  ]);
  assert.deepEqual(withNotebooks({ partitions: {}, extra }, 1), extra);
  assert.deepEqual(withNotebooks({ partitions: { fast: 'gpu' }, extra }, 4), extra);
  const own = ['partitionname=short Nodes=ALL'];
  assert.deepEqual(withNotebooks({ partitions: {}, extra: own }, 4), own);
});
