import { ACCOUNT_IDS } from '../agent/base/records/records.ts';
import { LOGIN_NODE } from '../agent/cluster/accounts/userdb.ts';
import { JOB_LOGINS } from '../agent/workloads/slurm/config.ts';
import type { Layer } from './layer.ts';

/** Accounts reach a node by SSH only while they have a job there, and the session is a part of that job. */
export const jobLogins: Layer = {
  name: 'job_logins',
  summary: 'SSH only to login nodes, and to nodes with a job of the account',
  notOn: ['debian-12'],
  packages: { all: ['libpam-slurm-adopt'] },
  files: [
    {
      path: JOB_LOGINS,
      mode: 0o644,
      text: `# No job is needed by users of this node alone, by administrators, and on nodes with the label login.
account [success=4 default=ignore] pam_succeed_if.so quiet uid < ${ACCOUNT_IDS.first}
account [success=3 default=ignore] pam_succeed_if.so quiet uid > ${ACCOUNT_IDS.last}
account [success=2 default=ignore] pam_succeed_if.so quiet user ingroup sudo
account [success=1 default=ignore] pam_exec.so quiet quiet_log /usr/bin/test -e /etc/userdb/${LOGIN_NODE}
account required pam_slurm_adopt.so action_adopt_failure=deny action_generic_failure=deny
account required pam_permit.so
`,
    },
    {
      path: '/etc/pam.d/sshd',
      mode: 0o644,
      text: `# Of the layer job_logins, in place of the file of the distribution.
@include common-auth
@include common-password
account required pam_nologin.so
@include common-account
@include ${JOB_LOGINS}
session required pam_loginuid.so
session optional pam_keyinit.so force revoke
@include common-session
session optional pam_motd.so noupdate
session required pam_limits.so
session required pam_env.so
`,
    },
  ],
  links: [],
  units: [],
  removes: [],
};
