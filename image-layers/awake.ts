import type { Layer } from './layer.ts';

const SLEEP_TARGETS = ['sleep', 'suspend', 'hibernate', 'hybrid-sleep', 'suspend-then-hibernate'];

/** A node that sleeps has failed, as far as its cluster can tell. The power key still shuts it down. */
export const awake: Layer = {
  name: 'awake',
  summary: 'no sleep, whatever lids and keys say',
  packages: {},
  files: [
    {
      // Masked targets alone would leave logind trying to suspend, again and again, while a lid is closed.
      path: '/etc/systemd/logind.conf.d/50-clusteros-awake.conf',
      mode: 0o644,
      text: `[Login]
HandleLidSwitch=ignore
HandleLidSwitchExternalPower=ignore
HandleLidSwitchDocked=ignore
HandleSuspendKey=ignore
HandleSuspendKeyLongPress=ignore
HandleHibernateKey=ignore
HandleHibernateKeyLongPress=ignore
IdleAction=ignore
`,
    },
  ],
  links: [],
  units: SLEEP_TARGETS.map((name) => ({ unit: `${name}.target`, state: 'masked' })),
  removes: [],
};
