import type { Layer } from './layer.ts';

/** The agent writes chrony's sources here (agent/cluster/time/). Where this folder is missing, it leaves the time alone. */
const TIME_FOLDER = '/run/clusteros/time';
/** At boot systemd advances a clock that is earlier than this file; see systemd(1). The agent touches it. */
const CLOCK_EPOCH = '/usr/lib/clock-epoch';

/** munge needs clocks that agree. See docs/time.md. */
export const clock: Layer = {
  name: 'clock',
  summary: 'time synchronisation',
  packages: { all: ['chrony'] },
  programs: ['chronyd'],
  files: [
    {
      path: '/etc/chrony/chrony.conf',
      mode: 0o644,
      text: `# node-agent writes the sources; name your own by the setting time.servers.
# Not sources.d: Ubuntu lists NTS servers there, and chrony then accepts no other source while they do not answer.
confdir ${TIME_FOLDER}
confdir /etc/chrony/conf.d
driftfile /var/lib/chrony/chrony.drift
rtcsync
# A source may appear long after the boot.
makestep 1 -1
# Leases are measured by clocks that chrony speeds up and slows down: in ppm, far below their margin of a tenth.
maxslewrate 2000
maxdrift 2000
maxupdateskew 100
# chronyc uses the socket, as root.
cmdport 0
`,
    },
    {
      path: '/etc/systemd/system/chrony.service.d/50-clusteros.conf',
      mode: 0o644,
      text: `[Unit]
# node-agent starts it, and restarts it for other sources.
ConditionPathExists=${TIME_FOLDER}/sources.conf
StartLimitIntervalSec=0

[Service]
Restart=on-failure
RestartSec=10
# As much as the agent has: a clock that is corrected late keeps jobs from the node.
CPUWeight=500
`,
    },
    {
      path: '/etc/systemd/system/node-agent.service.d/clock.conf',
      mode: 0o644,
      text: `[Service]\nReadWritePaths=-${CLOCK_EPOCH}\n`,
    },
    {
      path: '/usr/lib/tmpfiles.d/clusteros-time.conf',
      mode: 0o644,
      text: `d ${TIME_FOLDER} 0755 root root -
# Not in the image, where its time could be any: systemd also sets back a clock that is 15 years later.
f- ${CLOCK_EPOCH} 0644 root root -
`,
    },
    // The package's profile includes it, on a node that was given AppArmor.
    { path: '/etc/apparmor.d/local/usr.sbin.chronyd', mode: 0o644, text: `${TIME_FOLDER}/{,*} r,\n` },
  ],
  links: [],
  units: [],
  removes: [],
};
