import { type CommandSet, YES } from '../../interface/cli/command-row.ts';

/** What Kubernetes has for its operators. */
export const K3S_COMMANDS: CommandSet = {
  groups: {
    k3s: 'access, save and restore Kubernetes',
    'k3s snapshot': 'save, list and restore Kubernetes snapshots',
    image: 'distribute container images without a registry',
  },
  rows: [
    {
      name: 'k3s kubeconfig',
      summary: 'print a kubeconfig for another machine; without --user, it grants full access',
      options: [
        ['--server <address>', 'API address that the other machine connects to', '127.0.0.1:6443'],
        ['--user <name>', 'limit access to the namespace of this account'],
      ],
      examples: [
        'sudo node-agent k3s kubeconfig > cluster.kubeconfig',
        'sudo node-agent k3s kubeconfig --server 10.42.255.3',
        'sudo node-agent k3s kubeconfig --user ada --server clusteros.local > ada.kubeconfig',
      ],
      load: async () => (await import('./cli/kubeconfig.ts')).k3sKubeconfig,
    },
    {
      name: 'k3s snapshot save',
      summary: 'save a Kubernetes snapshot to a new file',
      args: '<file>',
      examples: ['sudo node-agent k3s snapshot save /root/kubernetes.db'],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotSave,
    },
    {
      name: 'k3s snapshot list',
      summary: 'list the Kubernetes snapshots on this node',
      examples: ['sudo node-agent k3s snapshot list', 'sudo node-agent k3s snapshot list --json'],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotList,
    },
    {
      name: 'k3s snapshot restore',
      summary: "restore Kubernetes after a permanent loss of quorum, from a file or this node's newest data",
      args: '[file]',
      options: [['--force', 'roll back to the snapshot even if Kubernetes has quorum'], YES],
      examples: [
        'sudo node-agent k3s snapshot restore',
        'sudo node-agent k3s snapshot restore /root/kubernetes.db --force',
      ],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotRestore,
    },
    {
      name: 'image load',
      summary: 'distribute an image archive (from docker save) to every node that runs pods',
      args: '<file>',
      examples: ['docker save app:1.4 | zstd > app.tar.zst && sudo node-agent image load app.tar.zst'],
      load: async () => (await import('./cli/image.ts')).imageLoad,
    },
    {
      name: 'image list',
      summary: 'list the distributed image archives',
      examples: ['sudo node-agent image list', 'sudo node-agent image list --json'],
      load: async () => (await import('./cli/image.ts')).imageList,
    },
    {
      name: 'image remove',
      summary: 'stop distributing an image archive',
      args: '<name>',
      examples: ['sudo node-agent image remove app.tar.zst'],
      load: async () => (await import('./cli/image.ts')).imageRemove,
    },
  ],
};
