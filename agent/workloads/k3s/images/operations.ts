import { AgentError } from '../../../base/errors.ts';
import { KEYS } from '../../../base/records/keys.ts';
import { VALUE_LIMIT } from '../../../base/records/records.ts';
import type { Done } from '../../../cluster/engine/done.ts';
import { changeValue } from '../../../cluster/etcd/change.ts';
import type { EtcdClient } from '../../../cluster/etcd/types.ts';
import { type Archive, type Archives, IMAGES, readArchives } from './archives.ts';

/** Commands for the container images that every node has. */
export interface ImageOrders {
  /** The file of the archive is in the folder of this node by now; see `imagesFolder`. */
  loadImages(name: string, archive: Archive): Promise<Done>;
  removeImages(name: string): Promise<Done>;
  listImages(): Promise<readonly (Archive & { readonly name: string })[]>;
}

/** Two operators at once: each sees what the other did. */
const ATTEMPTS = 5;

/** @param etcd that of the cluster; every call @throws EtcdError without a quorum */
export function createImageOrders(etcd: Pick<EtcdClient, 'range' | 'txn'>): ImageOrders {
  const key = KEYS.kept(IMAGES);

  const change = async (changed: (archives: Archives) => Archives): Promise<void> => {
    const next = (value: string | undefined) => {
      const after = JSON.stringify({ archives: changed(readArchives(value)) });
      if (after.length > VALUE_LIMIT) throw tooMany();
      return after;
    };
    if (!(await changeValue(etcd, key, next, ATTEMPTS))) throw busy();
  };

  return {
    async loadImages(name, archive) {
      await change((archives) => ({ ...archives, [name]: archive }));
      return {
        done: `every node with pods gets the images of ${name}`,
        note: 'A node that still lacks them says so in its node-agent status.',
      };
    },
    async removeImages(name) {
      await change(({ [name]: found, ...others }) => {
        if (found === undefined) throw unknown(name, Object.keys(others));
        return others;
      });
      return {
        done: `new nodes no longer get the images of ${name}`,
        note: 'Other nodes keep them until their disks need the space.',
      };
    },
    async listImages() {
      const [found] = (await etcd.range(key)).kvs;
      return Object.entries(readArchives(found?.value)).map(([name, archive]) => ({ name, ...archive }));
    },
  };
}

function busy(): AgentError {
  return new AgentError({
    code: 'image.busy',
    exit: 'notDone',
    message: `the list of images was changed by others during each of ${ATTEMPTS} attempts`,
    fix: 'retry',
  });
}

function tooMany(): AgentError {
  return new AgentError({
    code: 'image.most',
    exit: 'refused',
    message: 'the list of images is full',
    fix: 'put several images into one archive, or remove one: node-agent image remove NAME',
  });
}

function unknown(name: string, others: readonly string[]): AgentError {
  return new AgentError({
    code: 'image.unknown',
    exit: 'usage',
    message: `no archive called ${name} was loaded`,
    fix: others.length === 0 ? 'node-agent image load FILE' : `choose one of: ${others.join(', ')}`,
  });
}
