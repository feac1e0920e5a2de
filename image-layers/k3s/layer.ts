import { defineLayer } from '../folder.ts';

/** The agent starts k3s from here, and gives it the images. */
export const K3S_FOLDER = '/usr/lib/clusteros/k3s';

/**
 * What an image gets unless the definition names another release: the digests of `sha256sum-amd64.txt` and
 * `sha256sum-arm64.txt` beside it, https://github.com/k3s-io/k3s/releases/tag/v1.37.2%2Bk3s1.
 */
export const K3S_RELEASE = {
  version: 'v1.37.2+k3s1',
  sha256: {
    amd64: {
      binary: '265b3ee6a3198ef14033c63ef46cbb32370d83795199fb6d1b01f21575eddbda',
      images: '35a5af1e69b57b8b627a4f6b1c29ea104209b661067b8c97fd40dc3f860bfcd2',
    },
    arm64: {
      binary: 'a779ccf1e5e2e33a62f5a29c2f1c0bbf99431e100579d4c10f0aa0742a6aa84b',
      images: 'ca384f1a77aa83024bd82ad26fa4774971adb038e656a3b5b9af926be445a442',
    },
  },
} as const;

/**
 * Kubernetes. The program and its images are no packages: the build fetches them (build/definition/k3s.ts). The agent
 * starts all of it.
 *
 * - 50-clusteros-before-pods.conf: pods have a weight that grows with the processors, up to this one. All else goes first:
 *   the cluster's own services and jobs of SLURM, which are in system.slice.
 * - Units delete the table of the API's balancer when they stop: nobody checks the server that its rule names any more.
 */
export const k3s = defineLayer(new URL('./files', import.meta.url), {
  name: 'k3s',
  summary: 'Kubernetes (k3s) and the container images of its system',
  // k3s brings its own containerd, iptables, ipset, conntrack, ethtool and socat, and loads the kernel's modules itself.
  packages: {},
  // The network of pods, the rules of kube-proxy, and the file systems of containers.
  modules: ['bridge', 'br_netfilter', 'nf_conntrack', 'nf_nat', 'nft_compat', 'overlay', 'veth', 'vxlan'],
  links: [
    ...['crictl', 'k3s', 'kubectl'].map((name) => ({
      path: `/usr/local/bin/${name}`,
      target: `${K3S_FOLDER}/k3s`,
    })),
    // What k3s keeps there outlives the image: on the partition of the node's state.
    { path: '/etc/rancher', target: '/var/lib/rancher/etc' },
  ],
  users: ['k3s-admin'],
});
