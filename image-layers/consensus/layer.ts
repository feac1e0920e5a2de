import { defineLayer } from '../folder.ts';

/** Raft and the cluster's state. */
export const consensus = defineLayer(new URL('./files', import.meta.url), {
  name: 'consensus',
  summary: 'etcd',
  packages: { all: ['etcd-client', 'etcd-server'] },
  programs: ['/usr/bin/etcdctl'],
  // The agent decides when etcd starts, and as whose member: never the package's own unit.
  units: [{ unit: 'etcd.service', state: 'masked' }],
  users: ['clusteros-etcd'],
  removes: ['/etc/systemd/system/etcd2.service'],
});
