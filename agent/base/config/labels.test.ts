import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedLabels, labelsSchema, unmet, whereSchema } from './labels.ts';

const SSD = { disk: 'ssd', gpu: '' };

test('a constraint matches a value, another value, presence or absence; all must match', () => {
  for (const [where, lacks] of [
    ['', undefined],
    ['  ', undefined],
    ['disk=ssd', undefined],
    ['disk = ssd', undefined],
    ['disk=hdd', 'it requires disk=hdd, and this node has disk=ssd'],
    ['disk!=hdd', undefined],
    ['disk!=ssd', 'it requires disk!=ssd, and this node has disk=ssd'],
    ['rack!=a', undefined],
    ['rack=a', 'it requires rack=a, and this node has no such label'],
    ['gpu', undefined],
    ['gpu=', undefined],
    ['!gpu', 'it requires !gpu, and this node has gpu='],
    ['rack', 'it requires rack, and this node has no such label'],
    ['! rack', undefined],
    ['gpu, disk=ssd ,!rack', undefined],
    ['gpu,disk=hdd,rack', 'it requires disk=hdd, and this node has disk=ssd'],
    ['constructor', 'it requires constructor, and this node has no such label'],
    ['!constructor', undefined],
  ] as const) {
    assert.equal(unmet(where, SSD), lacks, where);
    assert.ok(whereSchema.safeParse(where).success, where);
  }
});

test('an invalid constraint is refused, and matches no node', () => {
  for (const where of [
    'disk==ssd',
    'disk=',
    ',',
    'a,,b',
    '!disk=ssd',
    '=ssd',
    'Disk',
    'a b',
    'disk=s sd',
    'in (a)',
  ]) {
    const read = whereSchema.safeParse(where);
    if (where === 'disk=') assert.ok(read.success, 'the empty value is one');
    else assert.match(read.error?.issues[0]?.message ?? '', /^expected disk=ssd/, where);
    assert.notEqual(unmet(where, SSD), undefined, where);
  }
});

test('labels are limited in length and number', () => {
  for (const labels of [{ disk: 'ssd' }, { 'a.b_c-d': 'A.1' }, { gpu: '' }])
    assert.ok(labelsSchema.safeParse(labels).success, JSON.stringify(labels));
  const many = Object.fromEntries(Array.from({ length: 65 }, (_, index) => [`k${index}`, '']));
  const long = Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`k${index}`, 'x'.repeat(63)]));
  for (const labels of [{ Disk: 'ssd' }, { disk: 'a b' }, { '-a': '' }, { a: '-' }, { a: 1 }, many, long])
    assert.ok(!labelsSchema.safeParse(labels).success, JSON.stringify(labels).slice(0, 60));
});

test('changes of an operator override the settings, and null removes a label', () => {
  assert.deepEqual(changedLabels({ disk: 'hdd', gpu: 'a' }, { disk: 'ssd', gpu: null, rack: '7' }), {
    disk: 'ssd',
    rack: '7',
  });
  assert.deepEqual(changedLabels({ disk: 'hdd' }), { disk: 'hdd' });
});
