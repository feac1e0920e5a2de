import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { createLog } from '../../base/log.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Resources } from '../engine/resources.ts';
import { createCards } from './cards.ts';
import type { PeerChannel } from './channel/channel.ts';
import type { Liveness } from './liveness.ts';
import { createRefusals } from './refusals.ts';
import { identityOf, keyOf, RANGE, signedOf } from './testing/peers.ts';

test('a neighbour whose new card only newer agents can read stays known by its last one', async (t) => {
  const { paths } = makeSandbox(t);
  const log = createLog({ write: () => {} });
  const now = () => 0;
  const registered = (signed: SignedCard) =>
    ({
      nodes: [{ id: identityOf(2).id, signed, registeredAt: '' }],
      evicted: [],
    }) as unknown as Resources['registry'];
  const values: Partial<Resources> = {
    facts: { settings: { settings: DEFAULT_SETTINGS } } as Resources['facts'],
    registry: registered(signedOf(2, { sequence: 4 })),
  };
  const { controller } = createCards({
    stateFolder: paths.state,
    log,
    now,
    random: () => 0,
    channel: { handle: () => {} } as unknown as PeerChannel,
    self: () => ({
      identity: identityOf(1),
      card: signedOf(1),
      keys: [keyOf(1)],
      tokens: [],
      evicted: new Set(),
      range: RANGE,
    }),
    liveness: {} as Liveness,
    refusals: createRefusals({ log, now, wallClock: () => new Date(0) }),
  });
  const known = async () => {
    const view = { get: (name: keyof Resources) => values[name] as never, nudge: () => {} };
    const { outputs } = await controller.reconcile(view, new AbortController().signal);
    return outputs?.cards?.map(({ card }) => [card.id, card.sequence]);
  };
  assert.deepEqual(await known(), [[identityOf(2).id, 4]]);
  values.registry = registered(signedOf(2, { version: 2, sequence: 5 } as object));
  assert.deepEqual(await known(), [[identityOf(2).id, 4]]);
});
