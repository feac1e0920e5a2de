import type { Layer } from './layer.ts';

/** munge needs clocks that agree. */
export const clock: Layer = {
  name: 'clock',
  summary: 'time synchronisation',
  packages: { all: ['chrony'] },
  files: [],
  links: [],
  units: [],
  removes: [],
};
