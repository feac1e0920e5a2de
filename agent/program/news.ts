import type { Resources } from '../cluster/engine/resources.ts';
import type { Store } from '../cluster/engine/store.ts';
import type { Events } from '../cluster/events/recorder.ts';
import { RESOURCES } from './observe.ts';

/** Notifications for the parts that show the node, so that they need not poll. */
export interface Listener {
  /** The key or the settings on the disk, or the cluster's settings, may have changed. */
  readonly inputs: () => void;
  readonly conditions: () => void;
  /** A resource, a refusal, or an event. */
  readonly view: () => void;
}

interface News extends Listener {
  follow(listener: Listener): void;
}

/** Passes news on to all listeners. It follows resources, and events until the signal. */
export function createNews(store: Store<Resources>, events: Pick<Events, 'follow'>, stop: AbortSignal): News {
  const listeners: Listener[] = [];
  const tell = (kind: keyof Listener) => () => {
    for (const listener of listeners) listener[kind]();
  };
  const [inputs, conditions, view] = [tell('inputs'), tell('conditions'), tell('view')];
  store.watch(['clusterKey'], inputs);
  // Neither the status nor an event shows contacts.
  store.watch(
    RESOURCES.filter((name) => name !== 'contacts'),
    view,
  );
  void (async () => {
    for await (const _ of events.follow(stop)) view();
  })();
  return { inputs, conditions, view, follow: (listener) => void listeners.push(listener) };
}
