import { PREFIX } from '../../base/records/keys.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { registryOf } from './reduce.ts';
import type { Registry } from './registry.ts';

/** The registry as etcd has it now, at one revision: for decisions that this node's copy may be too old for. */
export async function readRegistry(etcd: Pick<EtcdClient, 'range'>): Promise<Registry> {
  return registryOf((await etcd.range(PREFIX, { prefix: true })).kvs).registry;
}
