import type { Layer } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** What SLURM remembers of jobs that ended. slurmdbd takes it in, and keeps it in a database of its own. */
export const accounting: Layer = {
  name: 'accounting',
  summary: 'slurmdbd and MariaDB: sacct, fair share and limits',
  notOn: ['debian-12'],
  // Not mariadb-server: all that it adds is a server that starts with the machine.
  packages: { all: ['mariadb-client', 'mariadb-server-core', 'slurmdbd'] },
  programs: ['sacctmgr'],
  files: [
    {
      path: '/usr/lib/clusteros/slurm-database',
      mode: 0o755,
      text: `#!/bin/sh
# MariaDB for slurmdbd. Its own files are made at each start from what the role keeps on several nodes: a dump, and the
# logs of what changed since. So no crash harms it, and what it writes need not be on the disk.
set -eu
data=$CACHE_DIRECTORY
starting=$RUNTIME_DIRECTORY/starting
cd "$STATE_DIRECTORY"

# What is restored is in the logs already.
sql() {
  mariadb --no-defaults --binary-mode --init-command='SET sql_log_bin = 0' "$@"
}

# The logs that the dump contains (<), or those since (>=).
logs() {
  first=
  if [ -e dump.sql ]; then first=$(sed -n "/^-- CHANGE MASTER TO/{s/.*_FILE='\\([^']*\\)'.*/\\1/p;q}" dump.sql); fi
  find . -name 'changes.??????' -printf '%f\\n' | sort | awk -v first="$first" "\\$0 $1 first"
}

restore() {
  until mariadb-admin --no-defaults --silent ping; do sleep 0.2; done
  sql --execute='CREATE DATABASE slurm_acct_db'
  if [ -e dump.sql ]; then sql <dump.sql; fi
  # The last one may end in the middle of a change: then its machine lost power, and that change does not count.
  for log in $1; do mariadb-binlog --no-defaults "$log" | sql; done
  # slurmdbd waits until it is let in.
  sql --execute="CREATE OR REPLACE USER slurm@localhost IDENTIFIED VIA unix_socket;
    GRANT ALL ON slurm_acct_db.* TO slurm@localhost"
}

# A new dump once the logs have outgrown the last one, so that a start takes no longer than it must.
shorten() {
  changed=$(logs '>=' | xargs cat | wc -c)
  dumped=$(cat dump.sql 2>/dev/null | wc -c)
  if [ "$changed" -lt $((dumped + 16777216)) ]; then return; fi
  # Not those since the last dump: other nodes may get the new one later than they hear of what is removed.
  logs '<' | xargs --no-run-if-empty rm
  mariadb-dump --no-defaults --single-transaction --flush-logs --master-data=2 --routines \\
    --databases slurm_acct_db --result-file=dump.sql.new
  mv dump.sql.new dump.sql
}

touch "$starting"
find "$data" -mindepth 1 -delete
rm -f changes.index changes.state changes.*.idx
mariadb-install-db --no-defaults --datadir="$data" --auth-root-socket-user="$(id -un)" --skip-test-db >/dev/null
earlier=$(logs '>=')
(
  # Without it there is no database.
  trap 'kill $$' EXIT
  restore "$earlier"
  while sleep 60; do
    rm -f "$starting"
    shorten
  done
) &
exec mariadbd --no-defaults --datadir="$data" --socket=/run/mysqld/mysqld.sock --skip-networking \\
  --log-bin="$PWD/changes" --binlog-format=ROW --max-binlog-size=1M --log-bin-trust-function-creators=1 \\
  --innodb-flush-log-at-trx-commit=0 --innodb-doublewrite=0 --innodb-use-native-aio=0 \\
  --innodb-buffer-pool-size=256M --innodb-log-file-size=32M --innodb-lock-wait-timeout=900 \\
  --max-allowed-packet=16M --performance-schema=0
`,
    },
    {
      path: '/etc/systemd/system/clusteros-role-slurm-database.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS accounting database of SLURM (MariaDB)
Documentation=man:mariadbd(8)
StartLimitIntervalSec=0

[Service]
User=clusteros-database
# systemd hands it over with all that is in it, also what came from another node and is root's.
StateDirectory=clusteros/slurm-accounting
StateDirectoryMode=0700
CacheDirectory=clusteros-database
CacheDirectoryMode=0700
# Where every program of MariaDB looks for its socket.
RuntimeDirectory=mysqld
ExecStart=/usr/lib/clusteros/slurm-database
Restart=no
TimeoutStopSec=5
LimitNOFILE=65536

${SANDBOX}
BindPaths=/var/lib/clusteros/slurm-accounting
PrivateDevices=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX
`,
    },
    {
      path: '/etc/systemd/system/clusteros-role-slurm-accounting.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS job accounting (slurmdbd)
Documentation=man:slurmdbd(8)
BindsTo=clusteros-role-slurm-database.service
After=clusteros-role-slurm-database.service
StartLimitIntervalSec=0

[Service]
# It takes the word of a slurmctld that runs as the same user.
User=slurm
EnvironmentFile=/run/clusteros/units/role-slurm-accounting.env
RuntimeDirectory=slurmdbd
# slurmdbd looks for its own file beside this one, and accepts it only if no other user can read it.
Environment=SLURM_CONF=/run/slurmdbd/slurm.conf
ExecStartPre=/usr/bin/install --mode=0600 /run/clusteros/slurm/slurmdbd.conf /run/slurmdbd/slurmdbd.conf
# Only when it gets in the first time: after a failure, libmariadb 3 of 11.8.9 refuses every answer (error 5027).
ExecStart=/bin/sh -c 'until mariadb --no-defaults --execute="SELECT 1" slurm_acct_db; do sleep 0.5; done >/dev/null 2>&1; exec /usr/sbin/slurmdbd $$ARGUMENTS'
Restart=no
TimeoutStopSec=5
LimitNOFILE=65536

${SANDBOX}
BindReadOnlyPaths=/run/clusteros/slurm
PrivateDevices=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
  ],
  links: [],
  units: [{ unit: 'slurmdbd.service', state: 'masked' }],
  users: [{ name: 'clusteros-database', id: 876, summary: "Cluster-OS database of SLURM's accounting" }],
  removes: [],
};
