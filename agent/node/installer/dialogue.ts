/**
 * The conversation at the console as a state machine: what was typed goes in, what is shown and asked next comes
 * out. Pure; who reads and prints is `install.ts`.
 */

import type { Disk } from '../../base/media/disks.ts';
import { isIdOf } from '../../base/media/same-disk.ts';
import { type Choice, isErasable, type Judged, judge, type Surroundings } from './choose.ts';
import { confirmScreen, diskScreen, diskText, refusalScreen, takeOverScreen } from './screens.ts';
import type { InstallSettings } from './settings.ts';

/** Typed to take a disk over. */
const KEEP = 'keep';

export type Dialogue =
  | { readonly at: 'pick'; readonly show: readonly string[]; readonly ask: string }
  | {
      readonly at: 'confirm';
      readonly show: readonly string[];
      readonly ask: string;
      readonly disk: Disk;
      /** What must be typed. */
      readonly word: string;
    }
  | { readonly at: 'go'; readonly show: readonly string[]; readonly disk: Disk; readonly keeps?: true }
  | { readonly at: 'rescan' }
  | { readonly at: 'leave' };

export interface Situation {
  readonly choice: Choice;
  readonly settings: InstallSettings;
  readonly surroundings: Surroundings;
  /** Of what is installed. */
  readonly name: string;
}

export function begin(situation: Situation): Dialogue {
  const { choice, settings } = situation;
  const disks = ['Disks of this machine:', '', ...diskScreen(choice), ''];
  const judged = choice.judged.find(({ disk }) => disk === choice.chosen);
  if (settings.unattended) {
    if (judged === undefined) return { at: 'leave' };
    if (judged.keeps)
      return {
        at: 'go',
        show: [...disks, ...takeOverScreen(judged.disk, situation.name)],
        disk: judged.disk,
        keeps: true,
      };
    return {
      at: 'go',
      show: [...disks, ...confirmScreen(judged.disk, judged.wipes, situation.name)],
      disk: judged.disk,
    };
  }
  if (judged !== undefined) return confirm(situation, judged, disks);
  const mayPick = choice.judged.some(({ disk }) => isErasable(disk, situation.surroundings));
  return pick([...disks, ...refusalScreen(choice), ...(mayPick ? ['Or choose a disk here.'] : []), '']);
}

/** @param typed a line, without its break */
export function answer(situation: Situation, now: Dialogue, typed: string): Dialogue {
  const said = typed.trim();
  if (/^q(uit)?$/i.test(said)) return { at: 'leave' };
  if (/^r(escan)?$/i.test(said)) return { at: 'rescan' };
  if (now.at === 'confirm') {
    if (now.disk.takeOver !== undefined && said.toLowerCase() === KEEP)
      return { at: 'go', show: [], disk: now.disk, keeps: true };
    if (now.word !== KEEP && confirms(now, said)) return { at: 'go', show: [], disk: now.disk };
    if (said === '' || /^no?$/i.test(said))
      return pick(['Nothing was done.', '', ...diskScreen(situation.choice), '']);
    return { ...now, show: [`That is not ${now.word}.`] };
  }
  if (now.at !== 'pick') return now;
  if (said === '') return pick([...diskScreen(situation.choice), '']);
  const { judged } = situation.choice;
  const byName = judged.filter(({ disk }, index) =>
    [String(index + 1), disk.path, disk.name, ...disk.otherPaths].includes(said),
  );
  const meant = byName.length > 0 ? byName : judged.filter(({ disk }) => isIdOf(disk, said));
  const [picked, another] = meant;
  if (picked === undefined) return pick([`There is no disk ${JSON.stringify(said)}.`]);
  if (another !== undefined) {
    const lines = meant.map((it) => `  ${judged.indexOf(it) + 1}  ${diskText(it.disk)}`);
    return pick(['Several disks have this serial or WWN. Type the number of one:', ...lines]);
  }
  // What is typed to confirm allows the wipe; all other rules still apply.
  const allowed = judge(picked.disk, { disk: {}, wipe: 'all' }, situation.surroundings);
  if (allowed.refusals.length > 0) {
    return pick([
      `${picked.disk.path} cannot be used:`,
      ...allowed.refusals.map((reason) => `  - ${reason}`),
      'Choose another disk, or connect one and type r.',
    ]);
  }
  return confirm(situation, allowed, []);
}

function pick(show: readonly string[]): Dialogue {
  return { at: 'pick', show, ask: 'Number of the disk to install to, r to rescan, q to quit: ' };
}

function confirm(situation: Situation, judged: Judged, before: readonly string[]): Dialogue {
  const { disk, wipes } = judged;
  if (judged.keeps) {
    const show = [...before, ...takeOverScreen(disk, situation.name), ''];
    return {
      at: 'confirm',
      show,
      ask: `Type ${KEEP} to install, Enter to choose another: `,
      disk,
      word: KEEP,
    };
  }
  const orKeep = disk.takeOver === undefined ? [] : [`To keep its node and /home instead, type ${KEEP}.`];
  const word = wordFor(judged, situation);
  const what = word === 'yes' ? 'yes' : `the ${word === disk.path ? 'name' : 'serial'} of the disk (${word})`;
  return {
    at: 'confirm',
    show: [...before, ...confirmScreen(disk, wipes, situation.name), ...orKeep, ''],
    ask: `Type ${what} to install, Enter to choose another: `,
    disk,
    word,
  };
}

/**
 * Data is destroyed only for a typed serial, or for the name of a disk without a serial that a keyboard has. A yes is
 * enough for an empty disk, and for one without a serial that the settings allow to wipe.
 */
function wordFor({ disk, wipes }: Judged, { settings, surroundings }: Situation): string {
  if (wipes.length === 0) return 'yes';
  if (disk.serial !== undefined) return /^[ -~]+$/.test(disk.serial) ? disk.serial : disk.path;
  return judge(disk, settings, surroundings).refusals.length === 0 ? 'yes' : disk.path;
}

function confirms({ disk, word }: { readonly disk: Disk; readonly word: string }, said: string): boolean {
  if (word === 'yes') return said.toLowerCase() === word;
  return said === word || isIdOf(disk, said) || (word === disk.path && said === disk.name);
}
