import { type CommandSet, YES } from '../../interface/cli/command-row.ts';

/** What Kubernetes has for its operators. */
export const K3S_COMMANDS: CommandSet = {
  groups: {
    k3s: 'access, save and restore Kubernetes',
    'k3s snapshot': 'save, list and restore snapshots of Kubernetes',
    image: 'distribute container images without a registry',
  },
  rows: [
    {
      name: 'k3s kubeconfig',
      summary: 'print a kubeconfig for another machine; without --user it gives full rights in Kubernetes',
      options: [
        ['--server <address>', 'where that machine reaches the API', '127.0.0.1:6443'],
        ['--user <name>', 'for an account of the cluster: rights in its own namespace only'],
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
      summary: 'save the current data of Kubernetes to a new file',
      args: '<file>',
      examples: ['sudo node-agent k3s snapshot save /root/kubernetes.db'],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotSave,
    },
    {
      name: 'k3s snapshot list',
      summary: 'list the snapshots of Kubernetes on this node',
      examples: ['sudo node-agent k3s snapshot list', 'sudo node-agent k3s snapshot list --json'],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotList,
    },
    {
      name: 'k3s snapshot restore',
      summary:
        'rebuild Kubernetes from this node after a permanent loss of most of its servers; without a file, from its newest data',
      args: '[file]',
      options: [['--force', 'also while Kubernetes works: go back to the snapshot'], YES],
      examples: [
        'sudo node-agent k3s snapshot restore',
        'sudo node-agent k3s snapshot restore /root/kubernetes.db --force',
      ],
      load: async () => (await import('./cli/snapshot.ts')).k3sSnapshotRestore,
    },
    {
      name: 'image load',
      summary: 'give an archive of container images, as docker save writes it, to every node with pods',
      args: '<file>',
      examples: ['docker save app:1.4 | zstd > app.tar.zst && sudo node-agent image load app.tar.zst'],
      load: async () => (await import('./cli/image.ts')).imageLoad,
    },
    {
      name: 'image list',
      summary: 'list the archives of container images that every node gets',
      examples: ['sudo node-agent image list', 'sudo node-agent image list --json'],
      load: async () => (await import('./cli/image.ts')).imageList,
    },
    {
      name: 'image remove',
      summary: 'no longer give an archive of container images to new nodes',
      args: '<name>',
      examples: ['sudo node-agent image remove app.tar.zst'],
      load: async () => (await import('./cli/image.ts')).imageRemove,
    },
  ],
};
