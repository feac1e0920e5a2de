import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import { KEYS } from '../../../base/records/keys.ts';
import { VALUE_LIMIT } from '../../../base/records/records.ts';
import { doneSchema } from '../../../cluster/engine/done.ts';
import { changeValue } from '../../../cluster/etcd/change.ts';
import { defineOperation, type OperationContext } from '../../../runtime/contract/operation.ts';
import { type Archives, archiveName, archiveSchema, IMAGES, readArchives } from './archives.ts';

/** Two operators at once: each sees what the other did. */
const ATTEMPTS = 5;
const KEY = KEYS.kept(IMAGES);

const namedArchive = archiveSchema.extend({ name: archiveName });

export const listImages = defineOperation({
  method: 'GET',
  path: '/v1/images',
  summary: 'list the distributed image archives',
  response: z.object({ archives: z.array(namedArchive) }),
  needs: ['quorum'],
  async handle({ etcd }: OperationContext) {
    const [found] = (await etcd.range(KEY)).kvs;
    const archives = Object.entries(readArchives(found?.value));
    return { archives: archives.map(([name, archive]) => ({ name, ...archive })) };
  },
});

export const loadImages = defineOperation({
  method: 'POST',
  path: '/v1/images',
  summary: "distribute an image archive that is already in this node's image folder",
  request: namedArchive,
  response: doneSchema,
  needs: ['quorum'],
  async handle({ etcd }: OperationContext, { name, ...archive }) {
    await change(etcd, (archives) => ({ ...archives, [name]: archive }));
    return {
      done: `distributing ${name} to every node that runs pods`,
      note: 'Until a node has the archive, its node-agent status reports it as missing.',
    };
  },
});

export const removeImages = defineOperation({
  method: 'POST',
  path: '/v1/images/remove',
  summary: 'stop distributing an image archive',
  request: z.strictObject({ name: archiveName }),
  response: doneSchema,
  needs: ['quorum'],
  async handle({ etcd }: OperationContext, { name }) {
    await change(etcd, ({ [name]: found, ...others }) => {
      if (found === undefined) throw unknown(name, Object.keys(others));
      return others;
    });
    return {
      done: `stopped distributing ${name}`,
      note: 'Nodes keep the imported images until they need the disk space.',
    };
  },
});

export const IMAGE_OPERATIONS = [listImages, loadImages, removeImages];

async function change(
  etcd: OperationContext['etcd'],
  changed: (archives: Archives) => Archives,
): Promise<void> {
  const next = (value: string | undefined) => {
    const after = JSON.stringify({ archives: changed(readArchives(value)) });
    if (after.length > VALUE_LIMIT) throw tooMany();
    return after;
  };
  if (!(await changeValue(etcd, KEY, next, ATTEMPTS))) throw busy();
}

function busy(): AgentError {
  return new AgentError({
    code: 'image.busy',
    exit: 'notDone',
    message: `cannot update the image list: concurrent changes on all ${ATTEMPTS} attempts`,
    fix: 'retry',
  });
}

function tooMany(): AgentError {
  return new AgentError({
    code: 'image.most',
    exit: 'refused',
    message: 'the image list is full',
    fix: 'put several images into one archive, or remove one: node-agent image remove NAME',
  });
}

function unknown(name: string, others: readonly string[]): AgentError {
  return new AgentError({
    code: 'image.unknown',
    exit: 'usage',
    message: `image archive ${name} not found`,
    fix: others.length === 0 ? 'run node-agent image load FILE' : `choose one of: ${others.join(', ')}`,
  });
}
