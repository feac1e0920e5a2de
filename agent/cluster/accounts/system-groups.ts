/** Group of the distribution that sudo serves, with the same id in every Debian and Ubuntu. */
export const ADMINS = { name: 'sudo', id: 27 } as const;

/** Groups of the system that accounts of the cluster may join. The second one has access to Kubernetes. */
export const SYSTEM_GROUPS = [ADMINS, { name: 'k3s-admin', id: 877 }] as const;
