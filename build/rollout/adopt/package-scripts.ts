/**
 * The texts of the Debian package that makes a machine a node: dpkg lists its files, keeps those of others aside, finishes
 * what was interrupted, and takes it all away again. See deb-postinst(5) and its neighbours, dpkg-divert(1). Pure.
 */
import { shellWord } from '../../host.ts';
import { script } from '../script.ts';
import { type HostSoftware, sharedPaths } from './host-software.ts';

export const PACKAGE = 'clusteros-node';

export function controlFiles(software: HostSoftware, version: string): Readonly<Record<string, string>> {
  const { packages, users, enabled, masked, files } = software;
  const words = (list: readonly string[]) => list.map(shellWord).join(' ');
  const temporary = files.filter(({ path }) => path.startsWith('/usr/lib/tmpfiles.d/'));
  const values = {
    ENABLED: words(enabled),
    MASKED: words(masked),
    SHARED: words(sharedPaths(software)),
    TMPFILES: words(temporary.map(({ path }) => path)),
    USERS: users.map(({ name, id, summary }) => `u ${name} ${id} "${summary}"`).join('\n'),
    USER_NAMES: words(users.map(({ name }) => name)),
  };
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
    preinst: `#!/bin/sh${script('package-preinst.sh', values)}`,
    postinst: `#!/bin/sh${script('package-postinst.sh', values)}`,
    prerm: `#!/bin/sh${script('package-prerm.sh', values)}`,
    // No diversion stays.
    postrm: `#!/bin/sh${script('package-postrm.sh', { ...values, SHARED: '' })}`,
  };
}
