import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foldHosts, hostList, listItems } from './host-ranges.ts';

function hostsIn(text: string): string[] {
  return listItems(text).flatMap((item) => {
    const list = hostList(item);
    return typeof list === 'string' ? [list] : list.hosts();
  });
}

test('a range of hosts is expanded with its leading zeros, several ranges in all combinations', () => {
  assert.deepEqual(hostsIn('node-[08-10].lab'), ['node-08.lab', 'node-09.lab', 'node-10.lab']);
  assert.deepEqual(hostsIn('r[1-2]n[1-2]'), ['r1n1', 'r1n2', 'r2n1', 'r2n2']);
  assert.deepEqual(hostsIn('10.0.0.7'), ['10.0.0.7']);
});

test('host lists of SLURM, ClusterShell and Ansible mean what they mean there', () => {
  for (const [text, hosts] of [
    ['n[01-03,07],gpu1, r[1,3]x[9-10]', 'n01 n02 n03 n07 gpu1 r1x9 r1x10 r3x9 r3x10'],
    ['n[1,01,099-100]', 'n1 n01 n099 n100'],
    ['n[1-6/2] m[08:12:2]', 'n1 n3 n5 m08 m10 m12'],
    ['db-[y:B][:1]', 'db-y0 db-y1 db-z0 db-z1 db-A0 db-A1 db-B0 db-B1'],
  ] as const)
    assert.equal(hostsIn(text).join(' '), hosts);
});

test('a range that is reversed, malformed or too long is refused with its cause', () => {
  for (const [text, cause] of [
    ['n[3-1]', /end before it starts/],
    ['n[1:3:0]', /step/],
    ['n[1-3', /in pairs/],
    ['n[1,,3]', /expected ranges/],
    ['n[1-4097]', /at most 4096/],
    ['n[1-4000,5000-5999]', /at most 4096/],
    [`n[1-${'9'.repeat(400)}]`, /at most 4096/],
    [`n${'[1-2]'.repeat(5000)}`, /at most 4096/],
  ] as const)
    assert.match(hostsIn(text).join(), cause);
  assert.equal(hostsIn('r[1-64]n[1-64]').length, 4096);
});

test('names that differ in one number are folded into a range, and the others stay', () => {
  for (const [names, folded] of [
    [['n1', 'n2', 'n3', 'n7', 'head'], 'n[1-3], n7, head'],
    [['n09.lab1', 'n10.lab1'], 'n09.lab1, n10.lab1'],
    [['n08.lab1', 'n09.lab1'], 'n[08-09].lab1'],
    [['10.0.0.9', '10.0.0.10', '10.0.1.1'], '10.0.0.[9-10], 10.0.1.1'],
  ] as const)
    assert.equal(foldHosts(names), folded);
});
