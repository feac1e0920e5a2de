import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { call, freshFolder, needs } from '../testing/images.ts';
import { imageFiles } from './image-files.ts';
import { type Listing, treeOf } from './testing/trees.ts';
import { orderFaults } from './unit-order.ts';

const [LIB, ETC] = ['/usr/lib/systemd/system', '/etc/systemd/system'];
const unit = (...lines: string[]) => `[Unit]\nDescription=x\n${lines.join('\n')}\n`;
const service = (...lines: string[]) => unit(...lines, '[Service]', 'ExecStart=/bin/true');
const enabled = (name: string, by = 'multi-user.target', file = name) => ({
  [`${ETC}/${by}.wants/${name}`]: `-> ${LIB}/${file}`,
});
const started = (name: string, text: string, by?: string) => ({
  [`${LIB}/${name}`]: text,
  ...enabled(name, by),
});
const EARLY = 'DefaultDependencies=no';

const SYSTEM: Listing = {
  '/lib': '-> usr/lib',
  [`${LIB}/default.target`]: '-> multi-user.target',
  [`${LIB}/multi-user.target`]: unit('Requires=basic.target', 'After=basic.target'),
  [`${LIB}/basic.target`]: unit(
    'Wants=sysinit.target sockets.target paths.target timers.target',
    'After=sysinit.target sockets.target paths.target',
  ),
  [`${LIB}/sysinit.target`]: unit('Wants=local-fs.target', 'After=local-fs.target'),
  ...Object.fromEntries(
    ['sockets', 'paths', 'timers', 'local-fs'].map((name) => [`${LIB}/${name}.target`, unit(EARLY)]),
  ),
  [`${LIB}/ssh.service`]: service(),
  [`${LIB}/ssh.socket`]: unit('[Socket]', 'ListenStream=22'),
};
const SOCKET = enabled('ssh.socket', 'sockets.target');
const KEY = started('key.service', service('Before=ssh.socket'));
const PAIR = { ...started('a.service', service('After=b-c.service')), ...started('b-c.service', service()) };
const AFTER_A = unit('After=a.service');

const CASES: readonly (readonly [hasCycle: boolean, what: string, Listing])[] = [
  [true, 'an ordinary service before an enabled socket', { ...KEY, ...SOCKET }],
  [false, 'the same before a socket that is not enabled', KEY],
  [false, 'the same before a masked socket', { ...KEY, ...SOCKET, [`${ETC}/ssh.socket`]: '-> /dev/null' }],
  [false, 'the same in a service masked by an empty file', { ...KEY, ...SOCKET, [`${ETC}/key.service`]: '' }],
  [false, 'the same in a service replaced in /etc', { ...KEY, ...SOCKET, [`${ETC}/key.service`]: service() }],
  [
    false,
    'the same without default dependencies',
    { ...KEY, ...SOCKET, [`${ETC}/key.service.d/x.conf`]: unit(EARLY) },
  ],
  [
    true,
    'the same with a condition that fails',
    { ...KEY, ...SOCKET, [`${ETC}/key.service.d/x.conf`]: unit('ConditionPathExists=/no') },
  ],
  [
    true,
    'the same with an empty Before= behind it',
    { ...KEY, ...SOCKET, [`${ETC}/key.service.d/x.conf`]: unit('Before=') },
  ],
  [false, 'two services in order', PAIR],
  [true, 'a drop-in against that order', { ...PAIR, [`${LIB}/b-c.service.d/x.conf`]: AFTER_A }],
  [
    false,
    'a drop-in hidden by one in /etc',
    { ...PAIR, [`${LIB}/b-c.service.d/x.conf`]: AFTER_A, [`${ETC}/b-c.service.d/x.conf`]: '-> /dev/null' },
  ],
  [false, 'a drop-in that is not named .conf', { ...PAIR, [`${ETC}/b-c.service.d/x.old`]: AFTER_A }],
  [true, 'a drop-in for a prefix', { ...PAIR, [`${ETC}/b-.service.d/x.conf`]: AFTER_A }],
  [true, 'a drop-in for all services', { ...PAIR, [`${ETC}/service.d/x.conf`]: AFTER_A }],
  [
    true,
    'a drop-in of an alias',
    {
      ...PAIR,
      [`${ETC}/d.service`]: `-> /lib/systemd/system/b-c.service`,
      [`${ETC}/d.service.d/x.conf`]: AFTER_A,
    },
  ],
  [
    true,
    'an order that names an alias',
    {
      ...PAIR,
      [`${ETC}/d.service`]: `-> ${LIB}/a.service`,
      [`${ETC}/b-c.service.d/x.conf`]: unit('After=d.service'),
    },
  ],
  [
    true,
    'a continued line with a BOM and CRLF',
    {
      ...PAIR,
      [`${ETC}/b-c.service.d/x.conf`]: '\ufeff[Unit]\r\n After = x.service \\\r\n# no\r\n\ta.service\r\n',
    },
  ],
  [
    false,
    'an order in a comment or another section',
    { ...PAIR, [`${ETC}/b-c.service.d/x.conf`]: unit('#After=a.service', '[X-Notes]', 'After=a.service') },
  ],
  [
    true,
    'instances of two templates',
    {
      [`${LIB}/p@.service`]: service('Wants=q@%i.service', 'After=q@%i.service'),
      [`${LIB}/q@.service`]: service('After=p@%i.service'),
      ...enabled('p@1.service', undefined, 'p@.service'),
    },
  ],
  [
    false,
    'a service after the target that starts it',
    started('a.service', service('After=multi-user.target')),
  ],
  [
    true,
    'a service after one that is after their target',
    { ...PAIR, [`${ETC}/b-c.service.d/x.conf`]: unit('After=multi-user.target') },
  ],
  [
    true,
    'an ordinary service that sysinit.target waits for',
    started('a.service', service('Before=sysinit.target')),
  ],
  [
    true,
    'a socket after its own service',
    { ...SOCKET, ...started('ssh.service', service(EARLY, 'Before=ssh.socket')) },
  ],
  [
    true,
    'a path after an ordinary service',
    { ...PAIR, ...started('w.path', unit('After=a.service', '[Path]', 'PathExists=/x', 'Unit=ssh.service')) },
  ],
  [
    false,
    'a timer after an ordinary service',
    { ...PAIR, ...started('ssh.timer', unit('After=a.service', '[Timer]', 'OnBootSec=1')) },
  ],
  [
    true,
    'a local mount after an ordinary service',
    {
      ...PAIR,
      ...started('x.mount', unit('After=a.service', '[Mount]', 'What=x', 'Where=/x', 'Type=tmpfs')),
    },
  ],
  [
    false,
    'a mount of NFS after an ordinary service',
    {
      ...PAIR,
      ...started('x.mount', unit('After=a.service', '[Mount]', 'What=s:/x', 'Where=/x', 'Type=nfs')),
    },
  ],
];

const faultsIn = (listing: Listing) =>
  orderFaults(imageFiles(treeOf({ ...SYSTEM, ...listing })), 'the system');

for (const [hasCycle, what, listing] of CASES) {
  test(`${what} is ${hasCycle ? 'a' : 'no'} cycle`, async () => {
    assert.equal((await faultsIn(listing)).length, hasCycle ? 1 : 0);
  });
}

test('systemd itself comes to the same verdict in each case', needs('systemd-analyze'), (t) => {
  for (const [hasCycle, what, listing] of CASES) {
    const root = freshFolder(t);
    for (const [name, text] of Object.entries({ ...SYSTEM, ...listing })) {
      mkdirSync(path.dirname(root + name), { recursive: true });
      if (text?.startsWith('-> ')) symlinkSync(text.slice(3).replace(/^\/(?!dev)/, `${root}/`), root + name);
      else writeFileSync(root + name, text ?? '');
    }
    const env = { SYSTEMD_UNIT_PATH: `${root}${ETC}:${root}${LIB}` };
    const { stderr } = call(['systemd-analyze', 'verify', '--man=no', 'default.target'], { env });
    assert.equal(/ordering cycle/.test(stderr), hasCycle, `${what}: ${stderr}`);
  }
});

// As in systemd 257, which deletes the job of such a unit.
test('a unit that requires a masked one is in no cycle, but one that requires a device is', async () => {
  const requiring = (name: string) =>
    faultsIn({
      ...KEY,
      ...SOCKET,
      [`${ETC}/m.service`]: '-> /dev/null',
      [`${ETC}/key.service.d/x.conf`]: unit(`Requires=${name}`),
    });
  assert.equal((await requiring('m.service')).length, 0);
  assert.equal((await requiring('dev-sda.device')).length, 1);
});

// systemd-analyze 257 reports it too; that of 252 does not give services their default output.
test("a service that logs to the journal, before the journal's socket, is a cycle", async () => {
  const listing = {
    ...started('a.service', service(EARLY, 'Before=systemd-journald.socket')),
    ...started('systemd-journald.socket', unit(EARLY, '[Socket]', 'ListenStream=/run/x')),
  };
  assert.equal((await faultsIn(listing)).length, 1);
});

test('the fault names each step of the cycle, and the file or the rule behind it', async () => {
  const [fault] = await faultsIn({ ...KEY, ...SOCKET });
  assert.deepEqual(fault?.cause.split('\n  ').slice(1), [
    `basic.target starts after sockets.target: After= in ${LIB}/basic.target`,
    'sockets.target starts after ssh.socket: default dependency of ssh.socket',
    `ssh.socket starts after key.service: Before= in ${LIB}/key.service`,
    'key.service starts after basic.target: default dependency of key.service',
  ]);
});

test('aliases in a loop and templates that name ever new instances come to an end', async () => {
  const listing = {
    [`${ETC}/a.service`]: '-> b.service',
    [`${ETC}/b.service`]: '-> a.service',
    [`${LIB}/p@.service`]: service('Wants=a.service p@%ia.service p@%ib.service'),
    ...enabled('p@1.service', undefined, 'p@.service'),
  };
  assert.deepEqual(await faultsIn(listing), []);
});
