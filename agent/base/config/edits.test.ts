import assert from 'node:assert/strict';
import { test } from 'node:test';
import { edited, sharedValuesIn } from './edits.ts';
import { type Values, yamlOf } from './values.ts';

const SLURM = 'workloads.slurm-controller';
const set = (name: string, text: string, before: Values = {}): Values =>
  edited(before, { set: [[name, text]] });

test('a typed value gets the type of its setting, and survives a file', () => {
  for (const [name, text, value] of [
    ['mesh.mtu', '1380', 1380],
    ['firewall.enabled', 'false', false],
    ['firewall.open', 'tcp/80, udp/53', ['tcp/80', 'udp/53']],
    ['firewall.open', '[tcp/80]', ['tcp/80']],
    ['firewall.open', '', []],
    ['workloads.page.where', '!gpu', '!gpu'],
    ['workloads.node-metrics.nodes', '3', '3'],
    [`${SLURM}.extra`, 'PartitionName=a Nodes=n1,n2', ['PartitionName=a Nodes=n1,n2']],
  ] as const) {
    assert.deepEqual(set(name, text), { [name]: value });
    assert.deepEqual(sharedValuesIn('f', Buffer.from(yamlOf({ [name]: value }))), { [name]: value });
  }
});

test('keys of a map are set and unset one by one, and a section as a whole', () => {
  const map = `${SLURM}.partitions`;
  const both = set(`${map}.b`, 'gpu', set(`${map}.a`, 'disk=ssd'));
  assert.deepEqual(edited(both, { unset: [`${map}.b`] }), { [map]: { a: 'disk=ssd' } });
  assert.deepEqual(edited(both, { unset: ['workloads'] }), {});
});

test('wrong, per-node and unchangeable settings are refused by name', () => {
  for (const [name, text, evidence] of [
    ['name', 'a', /^name: belongs to one node/],
    ['labels.gpu', 'a', /^labels: .*node-agent label/],
    ['cluster.name', 'a', /^cluster.name: cannot change/],
    ['mesh.range', '10.1.0.0/16', /^mesh.range: cannot change/],
    ['mesh.prot', '1', /did you mean mesh.port/],
    ['mesh', '1', /is a section/],
    ['mesh.mtu', '9', /expected 1280 or more/],
    ['expose.page', '22', /belongs to SSH/],
    ['mail.relay', 'smtp.example.org', /^mail.from/],
  ] as const)
    assert.throws(() => set(name, text), { code: 'config.invalid', evidence });
  assert.throws(() => sharedValuesIn('f', Buffer.from('log: {}\nname: a')), { evidence: /^f:2:1: name/ });
  assert.throws(() => edited({}, { replace: { users: [] } }), { evidence: /^users/ });
  assert.throws(() => set(`${SLURM}.extra`, 'x'.repeat(40_000)), { code: 'config.too-large' });
});

test('settings of a newer agent survive an edit, until they are unset by name', () => {
  const newer = { 'ceph.size': 3, 'log.level': 'trace' };
  assert.deepEqual(set('mail.port', '26', newer), { ...newer, 'mail.port': 26 });
  assert.deepEqual(edited(newer, { replace: {} }), { 'ceph.size': 3 });
  assert.deepEqual(edited(newer, { unset: ['ceph'] }), { 'log.level': 'trace' });
});

test("a file with a node's own settings points to the export of the cluster's", () => {
  assert.throws(() => sharedValuesIn('f', Buffer.from('name: a')), { fix: /config show --cluster/ });
});
