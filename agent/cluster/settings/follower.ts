/** This node's position among the revisions, with its copy on the disk and the events that tell of it. */
import * as path from 'node:path';
import { changedBetween, type Values, yamlOf } from '../../base/config/values.ts';
import { files } from '../../base/host.ts';
import type { Revision } from '../../base/records/settings.ts';
import { firstFew } from '../../base/terminal/table.ts';
import { loadCopy, saveCopy } from '../../node/status/settings-files.ts';
import type { Events } from '../events/recorder.ts';
import { nextPosition, type Position, type Situation } from './trial.ts';

interface Follower {
  position(): Position;
  /** What this node is to run. */
  wanted(): Revision;
  advance(situation: Situation): void;
  /** Write what has changed. @throws AgentError `file.unwritable`, `disk.full`; the position holds all the same */
  save(): Promise<void>;
}

export async function createFollower(state: string, events: Pick<Events, 'record'>): Promise<Follower> {
  let position: Position = await loadCopy(state);
  let saved = position;
  let lost: Values | undefined;
  const lostFile = path.join(state, 'settings-before-restore.yaml');
  const wanted = () => position.candidate?.revision ?? position.kept;
  return {
    position: () => position,
    wanted,
    advance(situation) {
      const [{ kept, candidate }, before] = [position, wanted()];
      position = nextPosition(position, situation);
      const { id, number, values } = wanted();
      if (id === before.id) return;
      const changed = firstFew(changedBetween(before.values, values)) || 'no difference';
      if (position.kept.number < kept.number) {
        lost = kept.values;
        const summary = `the cluster has older settings, revision ${number}; revision ${kept.number} is saved in ${lostFile}`;
        events.record({ kind: 'config.restored', summary });
      } else if (candidate !== undefined && id === kept.id) {
        events.record({
          kind: 'config.taken-back',
          summary: `took back settings revision ${before.number}: ${changed}`,
        });
      } else
        events.record({ kind: 'config.applied', summary: `applied settings revision ${number}: ${changed}` });
    },
    async save() {
      const { kept, tried } = position;
      if (lost !== undefined) await files.writeDurable(lostFile, yamlOf(lost), 0o600);
      lost = undefined;
      if (kept.id !== saved.kept.id || tried !== saved.tried)
        await saveCopy(state, { version: 1, kept, tried });
      saved = { kept, tried };
    },
  };
}
