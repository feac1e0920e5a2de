/** The image and the upgrade in `status` and in the metrics. Pure. */
import { count } from '../../base/plural.ts';
import type { RunningImage } from '../../node/slots/running-image.ts';
import type { StatusNote } from '../../runtime/contract/service.ts';
import { type Progress, titleOf, type Upgrade } from './record.ts';

export function imageNotes(image: RunningImage | undefined, now: Date): StatusNote[] {
  if (image?.epoch === undefined) return [];
  const seconds = Math.max(0, Math.round(now.getTime() / 1000 - image.epoch));
  const date = new Date(image.epoch * 1000).toISOString().slice(0, 10);
  return [
    {
      topic: 'image',
      text: `${image.build}, ${count(Math.floor(seconds / 86_400), 'day')} old (packages of ${date})`,
      gauges: [
        {
          name: 'clusteros_image_age_seconds',
          help: 'Age of the packages in the running image.',
          value: seconds,
        },
      ],
    },
  ];
}

export function upgradeNotes(upgrade: Upgrade | undefined, { step, detail }: Progress): StatusNote[] {
  const here = `this node: ${step}${detail === undefined || step === 'failed' ? '' : `, ${detail}`}`;
  if (upgrade === undefined) return step === 'unchanged' ? [] : [{ topic: 'upgrade', text: here }];
  const { state, reason } = upgrade;
  const head = `the ${titleOf(upgrade)} is ${state}${reason === undefined ? '' : ` by ${reason}`}`;
  const isOver = state === 'cancelled' || (state === 'done' && step === 'done');
  return [
    {
      topic: 'upgrade',
      text: isOver ? head : `${head}; ${here}; see node-agent upgrade status`,
      gauges: [
        {
          name: 'clusteros_upgrade_running',
          help: 'An upgrade or a rollback is running.',
          value: Number(state === 'running'),
        },
        {
          name: 'clusteros_upgrade_stopped',
          help: 'A failed node has stopped an upgrade.',
          value: Number(state === 'stopped'),
        },
      ],
    },
  ];
}
