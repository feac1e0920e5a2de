import type { Identity } from '../../node/identity/identity.ts';
import { caKeysOf, isRelayed } from '../../node/identity/key-uses.ts';
import { ownCardOf } from '../discovery/own-card.ts';
import type { View } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';
import type { ObservationInputs } from '../genesis/observation.ts';
import { plannedAbsences } from '../registry/planned-absence.ts';
import { usualTimers } from '../timers/resource.ts';
import { barredIn } from './barred.ts';
import type { MemberInputs } from './member-inputs.ts';

/** What consensus reads of the other resources. */
export type Inputs = Omit<MemberInputs, 'nowMs' | 'present'> &
  Pick<ObservationInputs, 'contacts' | 'addresses'> & {
    readonly identity: Identity;
    /** UUID of the genesis on the card that this node shows. */
    readonly shown?: string | undefined;
  };

/** Undefined while the node has no identity, no key or no settings. Pure. */
export function inputsFrom(view: View, leaving: boolean): Inputs | undefined {
  const self = selfIn(view);
  const key = view.get('clusterKey');
  if (self === undefined || key === undefined) return undefined;
  const { identity, settings } = self;
  const card = ownCardOf(view);
  return {
    identity,
    self: identity.id,
    settings,
    caKeys: caKeysOf(key),
    isRelayed: isRelayed(key),
    barred: barredIn(view),
    away: plannedAbsences(view.get('registry'), view.get('consensus')?.genesis?.uuid),
    mesh: view.get('mesh'),
    timers: view.get('timers') ?? usualTimers(settings),
    gossip: view.get('gossip'),
    cards: view.get('cards') ?? [],
    contacts: view.get('contacts') ?? [],
    addresses: card?.addresses ?? [],
    shown: card?.genesis?.uuid,
    leaving,
  };
}

/** What is seen of others, without the time. */
export function observationInputs(
  inputs: Omit<ObservationInputs, 'nowMs' | 'evicted'>,
): Omit<ObservationInputs, 'nowMs' | 'evicted'> {
  const { self, settings, cards, contacts, addresses, gossip, mesh } = inputs;
  return { self, settings, cards, contacts, addresses, gossip, mesh };
}
