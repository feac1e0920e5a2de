/**
 * The texts of the Debian package that makes a machine a node: dpkg lists its files, keeps those of others aside, finishes
 * what was interrupted, and takes it all away again. See deb-postinst(5) and its neighbours, dpkg-divert(1). Pure.
 */
import { shellWord } from '../../host.ts';
import { type HostSoftware, sharedPaths } from './host-software.ts';

export const PACKAGE = 'clusteros-node';
/** What the removal needs to know of the time before. */
export const KEPT = `/var/lib/${PACKAGE}`;
/** Behind the name of a file of the machine, while ours is in its place. */
export const ASIDE = 'before-clusteros';

const NEWS = `systemctl daemon-reload
# sshd reads its settings again only then, and keeps its connections.
if sshd -t 2>/dev/null; then
  # Started by its socket, Debian's sshd exits at a reload: it cannot bind the port.
  if systemctl is-active --quiet ssh.socket; then verb=try-restart; else verb=try-reload-or-restart; fi
  systemctl $verb ssh.service
fi
`;

/** Diversions of files that the package no longer has. */
const diversionsBut = (words: string) => `
LC_ALL=C dpkg-divert --list | LC_ALL=C sed -n 's/^diversion of \\(.*\\) to \\1\\.${ASIDE} by ${PACKAGE}$/\\1/p' | while IFS= read -r file; do
  for kept in ${words}; do [ "$kept" != "$file" ] || continue 2; done
  dpkg-divert --quiet --package ${PACKAGE} --rename --remove "$file"
done
`;

export function controlFiles(software: HostSoftware, version: string): Readonly<Record<string, string>> {
  const { packages, users, enabled, masked, files } = software;
  const shared = sharedPaths(software);
  const words = (list: readonly string[]) => list.map(shellWord).join(' ');
  const temporary = files.filter(({ path }) => path.startsWith('/usr/lib/tmpfiles.d/'));
  return {
    control: `Package: ${PACKAGE}
Version: ${version}
Architecture: amd64
Maintainer: Cluster-OS <root@localhost>
Section: admin
Priority: optional
Depends: ${packages.join(', ')}
Description: node of a Cluster-OS cluster
 Made by clusteros-build rollout adopt. To remove it: clusteros-build rollout remove.
`,
    preinst: `#!/bin/sh
set -eu
case $1 in install | upgrade) ;; *) exit 0 ;; esac
mkdir -p -m 0700 ${KEPT}
mkdir -p /usr/local/bin
# Removal takes away only packages that came later.
[ -e ${KEPT}/packages ] || {
  dpkg-query --show --showformat '\${db:Status-Status} \${binary:Package}\\n' | sed -n 's/^installed //p' >${KEPT}/packages.new
  mv ${KEPT}/packages.new ${KEPT}/packages
}
touch ${KEPT}/masked
# Before the packages come that would start them.
for unit in ${words(masked)}; do
  grep -qxF "$unit" ${KEPT}/masked || {
    # The machine has its own.
    ! systemctl cat "$unit" >/dev/null 2>&1 || continue
    echo "$unit" >>${KEPT}/masked
  }
  ln -sfn /dev/null "/etc/systemd/system/$unit"
done
for file in ${words(shared)}; do
  dpkg-divert --quiet --package ${PACKAGE} --rename --divert "$file.${ASIDE}" --add "$file"
done
`,
    postinst: `#!/bin/sh
set -eu
[ "$1" = configure ] || exit 0
${diversionsBut(words(shared))}
systemd-sysusers - <<'USERS'
${users.map(({ name, id, summary }) => `u ${name} ${id} "${summary}"\n`).join('')}USERS
systemd-tmpfiles --create ${words(temporary.map(({ path }) => path))}
${NEWS}systemctl --quiet enable ${words(enabled)}
# Not awaited: an agent that does not start says why in its status, and a package that fails says nothing.
systemctl restart --no-block ${words(enabled)}
`,
    prerm: `#!/bin/sh
set -eu
[ "$1" = remove ] || exit 0
systemctl --quiet disable --now ${words(enabled)} || :
systemctl stop 'clusteros-*' || :
`,
    postrm: `#!/bin/sh
set -eu
[ "$1" = remove ] || exit 0
${diversionsBut('')}
[ ! -e ${KEPT}/masked ] || while read -r unit; do
  [ "$(readlink "/etc/systemd/system/$unit")" != /dev/null ] || rm "/etc/systemd/system/$unit"
done <${KEPT}/masked
for user in ${words(users.map(({ name }) => name))}; do userdel "$user" 2>/dev/null || :; done
rm -rf ${KEPT}
${NEWS}`,
  };
}
