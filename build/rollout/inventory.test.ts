import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { describeMistake } from '../../settings/mistakes.ts';
import { chooseMachines } from './choose.ts';
import { checkInventory } from './inventory.ts';

function machinesOf(text: string) {
  const checked = checkInventory(Buffer.from(text));
  assert.ok('machines' in checked, JSON.stringify(checked));
  return checked.machines;
}

function mistakesOf(text: string): string[] {
  const checked = checkInventory(Buffer.from(text));
  return 'mistakes' in checked ? checked.mistakes.map((mistake) => describeMistake('m', mistake)) : [];
}

const LAB = `
version: 1
user: admin
labels: {site: lab}
machines: [head.lab]
groups:
  rack:
    user: ops
    jump: gate.lab
    labels: {rack: r1}
    machines:
      - node-[1-2]
      - {host: 10.0.0.9, name: big, port: 2222, user: root, labels: {gpu: ''}}
`;

test('a machine has its own settings, then those of its group, then those of the document', () => {
  const [head, one, two, big] = machinesOf(LAB);
  assert.deepEqual(
    [head?.user, head?.port, head?.jump, head?.labels],
    ['admin', 22, undefined, { site: 'lab' }],
  );
  assert.deepEqual([one?.name, two?.name], ['node-1', 'node-2']);
  assert.deepEqual([one?.user, one?.jump, one?.group], ['ops', 'gate.lab', 'rack']);
  assert.deepEqual([big?.user, big?.port, big?.jump], ['root', 2222, 'gate.lab']);
  assert.deepEqual(big?.labels, { site: 'lab', rack: 'r1', gpu: '' });
});

test('a jump host that is listed itself is reached directly', () => {
  const machines = machinesOf('jump: me@gate:2200\nmachines: [gate, far]');
  assert.deepEqual(
    machines.map(({ jump }) => jump),
    [undefined, 'me@gate:2200'],
  );
});

test('machines are chosen by name, host, range, group and labels', () => {
  const machines = machinesOf(LAB);
  const names = (choice: Parameters<typeof chooseMachines>[1]) =>
    chooseMachines(machines, choice).map(({ name }) => name);
  assert.deepEqual(names({}), ['head.lab', 'node-1', 'node-2', 'big']);
  assert.deepEqual(names({ only: ['node-[1-2],10.0.0.9'] }), ['node-1', 'node-2', 'big']);
  assert.deepEqual(names({ only: ['rack'], where: '!gpu' }), ['node-1', 'node-2']);
  assert.throws(() => names({ only: ['nod-1'] }), {
    code: 'machines.unknown',
    fix: 'check the spelling; did you mean node-1?',
  });
  assert.throws(() => names({ where: 'rack=r9' }), { code: 'machines.none' });
});

test('every mistake in an inventory is reported with its line', () => {
  assert.deepEqual(mistakesOf('version: 2\nmachines: [a]'), [
    'm:1:1: version: written for a newer Cluster-OS: this one reads version 1',
  ]);
  assert.deepEqual(mistakesOf('machines:\n- a\n- {host: b, prot: 22}\n- "-oProxyCommand=x"\n'), [
    'm:3:13: machines[1].prot: unknown key; expected one of host, name, user, port, key, jump, labels, disk, wipe; did you mean port?',
    'm:4:3: machines[2]: expected a host name, an address, or a range of them such as node-[01-20], found "-oProxyCommand=x"',
  ]);
  assert.deepEqual(mistakesOf('machines:\n- n[1-3]\n- N2\n- {host: b, name: n1}\n'), [
    'm:3:3: machines[1]: N2 is listed twice',
    'm:4:3: machines[2]: the name n1 is used twice',
  ]);
  assert.match(mistakesOf('user: root\n').join(), /expected at least one machine/);
});

test('the example of an inventory is valid', () => {
  const file = path.join(import.meta.dirname, '..', '..', 'examples', 'machines.yaml');
  assert.ok(machinesOf(readFileSync(file, 'utf8')).length > 3);
});

test('an entry may be a host list, and may have a user and a port', () => {
  const machines = machinesOf('port: 2\nmachines:\n- n[1,3],me@m:2200\n- "[fd00::1]:2201"\n- fd00::2');
  assert.deepEqual(
    machines.map(({ user = '', host, port }) => `${user} ${host} ${port}`),
    [' n1 2', ' n3 2', 'me m 2200', ' fd00::1 2201', ' fd00::2 2'],
  );
  assert.match(mistakesOf('machines:\n- 10.0.0.[08-12]').join(), /octal/);
  assert.match(mistakesOf('machines:\n- 10.0.0.[250-260]').join(), /up to 255/);
});

test('the limit of hosts bounds the sum of all ranges, in an inventory and in --only', () => {
  const ranges = Array.from({ length: 3000 }, (_, index) => `r${index}n[1-4000]`);
  const forms = [
    `machines:\n- ${ranges.join('\n- ')}`,
    ranges.join('\n'),
    ranges.join(),
    `all:\n hosts:\n  ${ranges.join(':\n  ')}:`,
  ];
  for (const text of forms) assert.match(mistakesOf(text).join('\n'), /^m:\d.*at most 4096 in all$/);
  assert.match(mistakesOf('n[1-4000]\n'.repeat(3000)).join(), /at most 262144 in all$/);
  assert.throws(() => chooseMachines(machinesOf(LAB), { only: ranges }), /at most 4096/);
});

test('--only refuses a range that has no hosts, instead of choosing fewer machines', () => {
  const machines = machinesOf(LAB);
  assert.equal(chooseMachines(machines, { only: ['node-[1,2], big'] }).length, 3);
  for (const only of ['big,node-[2-1]', '', 'node-[1\u20132]'])
    assert.throws(() => chooseMachines(machines, { only: [only] }), { code: 'machines.invalid' });
});

test("--only names Ansible's patterns, which it does not take", () => {
  for (const only of ['rack:!big', 'rack,!big', 'rack:&big', 'node-*', '~node'])
    assert.throws(() => chooseMachines(machinesOf(LAB), { only: [only] }), /Ansible patterns/);
});

test('accounts of a directory are taken, and none that could add a line to the settings of ssh', () => {
  const withUser = (user: string) => checkInventory(Buffer.from(JSON.stringify({ user, machines: ['a'] })));
  for (const user of ['bob@ad.lab', 'LAB\\bob', '12345'])
    assert.equal(withUser(user).mistakes, undefined, user);
  for (const user of ['-oX', 'a b', 'a\nPort 1', 'a%h', 'a\\', '-a\\b'])
    assert.equal(withUser(user).mistakes?.length, 1, user);
});
