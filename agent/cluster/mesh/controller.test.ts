import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { programs } from '../../base/host.ts';
import { identityFromSeed } from '../../node/identity/identity.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { meshController } from './controller.ts';

test('a mesh that is up stays up when wg is late, but not when it fails', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/identity.json', '{}');
  const known = {
    facts: {
      identity: identityFromSeed(Buffer.alloc(32, 1), new Date(0)),
      settings: { settings: DEFAULT_SETTINGS },
    },
    clusterKey: {},
  };
  let failure: AgentError | undefined;
  const controller = meshController(paths.state, () => ({
    ensure: async () => 'kernel',
    dump: async () => (failure ? Promise.reject(failure) : { publicKey: '', port: 0, peers: [] }),
    configure: async () => {},
  }));
  t.after(() => controller.close());
  const pass = async (fails) => {
    failure = fails;
    const { outputs } = await controller.reconcile({ get: (name) => known[name], nudge: () => {} }, t.signal);
    known.mesh = outputs.mesh;
    return known.mesh.ready;
  };
  const late = programs.timedOut(['wg', 'show'], 10_000, '');
  assert.equal(await pass(late), false);
  assert.equal(await pass(), true);
  // Its last report is then too old.
  t.mock.method(
    performance,
    'now',
    (
      (now) => () =>
        now + 120_000
    )(performance.now()),
  );
  await assert.rejects(pass(late), late);
  assert.equal(await pass(new AgentError({ code: 'mesh.silent', exit: 'internal', message: 'gone' })), false);
});
