import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { identityFromSeed } from '../../node/identity/identity.ts';
import type { Dump } from './config.ts';
import { keysOf, type Node } from './inputs.ts';
import { createOwnInterface } from './own-interface.ts';
import type { Wireguard } from './wireguard.ts';

const NODE: Node = {
  identity: identityFromSeed(Buffer.alloc(32, 1), new Date(0)),
  settings: DEFAULT_SETTINGS,
  hasKey: true,
};
const PEER = { publicKey: 'a', allowedIps: ['10.42.0.2/32'], endpoint: undefined, keepalive: undefined };
const LATER_MS = 60_000;

/** WireGuard with our key and no peers, and the commands that it got. */
function wireguard(signal: AbortSignal) {
  const done: string[] = [];
  const state = { vanished: false };
  const speaker: Partial<Wireguard> = {
    ensure: async ({ address, mtu }) => {
      done.push(`make ${address} ${mtu}`);
      state.vanished = false;
      return 'kernel';
    },
    dump: async (): Promise<Dump> => {
      done.push('look');
      if (state.vanished) throw new AgentError({ code: 'mesh.silent', exit: 'internal', message: 'gone' });
      return { publicKey: keysOf(NODE).publicKey, port: DEFAULT_SETTINGS.mesh.port, peers: [] };
    },
    configure: async ({ peers }) => void done.push(`configure ${peers.length}`),
  };
  const own = createOwnInterface(() => speaker as Wireguard);
  const report = (mtu = 1420) => own.report(NODE, '10.42.0.1', mtu, signal);
  const since = () => done.splice(0);
  return { own, state, report, since };
}

test('WireGuard is queried once, until its report is too old', async (t) => {
  const { own, report, since } = wireguard(t.signal);
  const dump = await report();
  const nextMs = clock.monotonicMs() + LATER_MS;
  assert.equal(await own.configure(NODE, dump, [PEER], nextMs, t.signal), nextMs);
  assert.deepEqual(since(), ['make 10.42.0.1 1420', 'look', 'configure 1']);
  const again = await report();
  assert.deepEqual(
    again.peers.map(({ publicKey }) => publicKey),
    ['a'],
  );
  await own.configure(NODE, again, [PEER], nextMs + LATER_MS, t.signal);
  assert.deepEqual(since(), [], 'it has these peers');
  await own.configure(NODE, again, [PEER], 0, t.signal);
  await report();
  assert.deepEqual(since(), ['look']);
});

test('the interface is made again when it has vanished, changes, or after a failure', async (t) => {
  const { own, state, report, since } = wireguard(t.signal);
  await report();
  since();
  state.vanished = true;
  await report();
  assert.deepEqual(since(), ['look', 'make 10.42.0.1 1420', 'look']);
  await report(1280);
  assert.deepEqual(since(), ['make 10.42.0.1 1280', 'look']);
  assert.equal(own.made()?.mtu, 1280);
  own.forget();
  await report(1280);
  assert.deepEqual(since(), ['make 10.42.0.1 1280', 'look']);
});
