import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { describeMistake } from '../../../settings/mistakes.ts';
import { chooseMachines } from '../choose.ts';
import { checkInventory, loadInventory } from '../inventory.ts';
import type { Machine } from '../machine.ts';
import { sshConfig } from '../ssh-config.ts';

function read(text: string) {
  const checked = checkInventory(Buffer.from(text));
  assert.ok('machines' in checked, JSON.stringify(checked));
  return checked;
}

const way = ({ name, user = '', host, port }: Machine) => `${name} ${user}@${host} ${port}`;
const waysIn = (text: string) => read(text).machines.map(way);

function said(text: string): string {
  const checked = checkInventory(Buffer.from(text));
  return 'mistakes' in checked ? checked.mistakes.map((it) => describeMistake('f', it)).join('\n') : '';
}

const INI = `; the lab
head ansible_host="192.0.2.1" note='a # b' # the first
[gpu]
n02
[fd00::5]:2200
[compute]  # all of them
n[01:03:2]:2222\tansible_user=own
n02
[site:children]
compute
gpu
[site:vars]
ansible_user = site
ansible_port=2000
[gpu:vars]
ansible_user="gpu" # by name after compute
[compute:vars]
ansible_user=compute
[all:vars]
ansible_user=all
`;

const YAML = `all:
  vars: {ansible_user: all}
  hosts:
    head: {ansible_host: 192.0.2.1}
  children:
    site:
      vars: {ansible_user: site, ansible_port: 2000}
      children:
        gpu:
          hosts: {n02: , "[fd00::5]:2200": }
          vars: {ansible_user: gpu}
        compute:
          hosts:
            n[01:03:2]:2222: {ansible_user: own}
            n02:
          vars:
            ansible_user: compute
            token: !vault |
              $ANSIBLE_VAULT;1.1;AES256
`;

for (const [form, text] of Object.entries({ INI, YAML }))
  test(`in ${form}, a host's variables win over a child group's, and those over a parent's`, () => {
    const ways = [
      'head all@192.0.2.1 22',
      'n02 gpu@n02 2000',
      'fd00::5 gpu@fd00::5 2200',
      'n01 own@n01 2222',
      'n03 own@n03 2222',
    ];
    assert.deepEqual(waysIn(text), ways);
    assert.deepEqual(waysIn(`\ufeff${text.replaceAll('\n', '\r\n')}`), ways);
    const count = (group: string) => chooseMachines(read(text).machines, { only: [group] }).length;
    assert.deepEqual(['all', 'site', 'compute', 'gpu', 'ungrouped'].map(count), [5, 4, 3, 2, 1]);
  });

test('priorities, the older names of variables and simple templates count as in Ansible', () => {
  assert.match(waysIn(`${INI}[compute:vars]\nansible_group_priority=2`)[1] ?? '', /compute@/);
  assert.deepEqual(waysIn('a ansible_user=new\n[all:vars]\nansible_ssh_user=old'), ['a old@a 22']);
  assert.deepEqual(waysIn('a zone=lab\n[all:vars]\nansible_host={{ inventory_hostname }}.{{zone}}'), [
    'a @a.lab 22',
  ]);
});

test('the output of ansible-inventory --list is an inventory', () => {
  const hostvars = { a: { ansible_host: { __ansible_unsafe: '192.0.2.1' }, ansible_port: 23 } };
  const listed = { _meta: { hostvars }, all: { children: ['web'] }, web: { hosts: ['a', 'b'] } };
  assert.deepEqual(waysIn(JSON.stringify(listed, undefined, 4)), ['a @192.0.2.1 23', 'b @b 22']);
});

test('a plain list has hosts, host lists and comments; a repeated host is one machine', () => {
  assert.deepEqual(waysIn('# x\nn[1,3], me@m:23\nn1 slots=4\n\nn4 n5 # y\n'), [
    'n1 @n1 22',
    'n3 @n3 22',
    'm me@m 23',
    'n4 @n4 22',
    'n5 @n5 22',
  ]);
});

test("a port that the inventory does not set is left to the operator's ssh_config", () => {
  const places = { knownHosts: '/k', homeFolder: '/h', workFolder: '/w' };
  const ports = read('a\nb:22').machines.map((machine) => /^ {2}Port /m.test(sshConfig(machine, places)));
  assert.deepEqual(ports, [false, true]);
});

test('a jump host is read from the arguments for ssh, in each usual spelling', () => {
  for (const written of [
    '-J me@gate:23',
    '-o ProxyJump=me@gate:23 -C',
    '-o ProxyCommand="ssh -W %h:%p -q -p 23 me@gate"',
  ])
    assert.equal(read(`a\n[all:vars]\nansible_ssh_common_args='${written}'`).machines[0]?.jump, 'me@gate:23');
});

test('a local connection is left out and a password is ignored, each with a note', () => {
  const { machines, notes } = read('localhost ansible_connection=local\nn[1:2] ansible_password=hunter2');
  assert.deepEqual(
    machines.map(({ name }) => name),
    ['n1', 'n2'],
  );
  assert.deepEqual(notes, [
    'localhost: skipped: ansible_connection is local',
    'n[1-2]: ignored ansible_password: rollout logs in with a key file or ssh-agent',
  ]);
});

test('what cannot be followed is a mistake with its line, which repeats no value', () => {
  for (const [text, cause] of [
    ['a\nb ansible_password="hunter2', /^f:2:1: a quote is not closed$/],
    ['a ansible_password=x hunter2', /KEY=VALUE/],
    ['me:hunter2@a', /expected a host name/],
    ['a ansible_host="{{ lookup(hunter2) }}"', /ansible_host: expected a plain value/],
    ['a ansible_user="{{ ansible_user }}"', /plain value/],
    ['all: {hosts: {a: {ansible_user: !vault hunter2}}}', /ansible-vault/],
    ['a ansible_ssh_extra_args="-o ProxyCommand=hunter2"', /does not support ProxyCommand/],
    ['a ansible_ssh_extra_args="-l hunter2"', /does not support -l:/],
    ['a ansible_host=-oProxyCommand=hunter2', /expected a host name/],
    ['a ansible_port=70000', /port from 1/],
    ['a:1\na:2', /another port/],
    ['a ansible_host=c\nb ansible_host=c', /^f:2:1: c is listed twice/],
    ['192.0.2.1 node1', /ansible_host=ADDRESS/],
    ['node1 hunter', /expected one host/],
    ['a x=1\u00a0ansible_user=b', /no-break space/],
    ['a ansible_user=\u201cb\u201d', /typographic quote/],
    ['me@box:~$ cat hosts\na', /shell prompt/],
    ['[a]\nb\n[c:vars]\nansible_user=d', /^f:3:1: unknown group/],
    ['[a:children]\nb\n[b:children]\na', /contain themselves/],
    ['all:\n  host:\n    a:', /expected hosts, children or vars/],
    ['plugin: amazon.aws.aws_ec2', /ansible-inventory/],
    ['#!/usr/bin/python3\nimport json', /ansible-inventory/],
    ['- a\n- b', /machines: \[/],
    ['localhost ansible_connection=local', /at least one machine.*is local/],
  ] as const) {
    assert.match(said(text), cause);
    assert.doesNotMatch(said(text), /hunter/);
  }
});

test('group_vars and host_vars beside the inventory count, and what is not read is named', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'inventory.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const put = (name: string, text: string) => {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  };
  put('hosts', '[web]\na\nb ansible_user=line\nc ansible_user=line\n[web:vars]\nansible_user=section');
  put('group_vars/all/main.yml', 'ansible_user: all\nansible_port: 23\nansible_private_key_file: id');
  put('group_vars/all/vault.yml', '$ANSIBLE_VAULT;1.1;AES256\n3031\n');
  put('host_vars/c.yaml', '---\nansible_user: file');
  put('ansible.cfg', '[defaults]\nremote_user = other');
  put('id', '');
  const { machines, notes = [] } = await loadInventory(path.join(folder, 'hosts'));
  assert.deepEqual(machines.map(way), ['a all@a 23', 'b line@b 23', 'c file@c 23']);
  assert.equal(machines[0]?.key, path.join(folder, 'id'));
  assert.match(notes.join('\n'), /remote_user in .*ansible.cfg.*\n.*vault.yml: it is encrypted/);
  put('group_vars/web', '\nansible_port: many');
  await assert.rejects(loadInventory(path.join(folder, 'hosts')), {
    evidence: /group_vars\/web:2:1: ansible_port/,
  });
});
