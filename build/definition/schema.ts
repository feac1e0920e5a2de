import { z } from 'zod';
import { settingsSchema } from '../../agent/base/config/settings.ts';
import { K3S_RELEASE } from '../../image-layers/k3s/layer.ts';
import { BASE_NAMES } from '../../image-layers/layer.ts';
import { DOCUMENT_VERSION } from '../../settings/check.ts';
import { fileSchema } from './file-schema.ts';
import { TARGETS } from './plan.ts';
import { componentSchema, repositorySchema } from './repositories.ts';
import { seedSchema } from './seed-schema.ts';
import { sizeInBytes } from './size.ts';

/**
 * The shape of `cluster.yaml`: the only source of its types, defaults, help texts and JSON Schema. Every check
 * that concerns one value is here, and says what was expected; checks between values are in `cross-checks.ts`.
 */

const url = z
  .string()
  .regex(/^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/, 'expected an http or https address, without a password')
  .transform((text) => text.replace(/\/+$/, ''));

const base = z.strictObject({
  name: z.enum(BASE_NAMES).optional().describe("Distribution and release. Default: the host's own family."),
  mirror: url
    .optional()
    .describe("Archive to take packages from. Default: the host's own, else the official one."),
  security_mirror: url.optional().describe('Archive of security updates. Default: next to the mirror.'),
  snapshot: z
    .string()
    .regex(/^\d{8}T\d{6}Z$/, 'expected a time such as 20260101T000000Z')
    .optional()
    .describe('Take the archive as it was at this time, from the snapshot service.'),
  keyring: z
    .string()
    .regex(/^\//, 'expected an absolute path')
    .optional()
    .describe("Keyring that signs the archive, for mirrors that re-sign it. Default: the distribution's."),
  components: z
    .array(componentSchema)
    .default([])
    .meta({
      description: 'Further components of the archive, beside the usual ones.',
      examples: [['contrib', 'non-free']],
    }),
  repositories: z
    .array(repositorySchema(url))
    .default([])
    .meta({
      description: 'Further apt repositories for packages, each trusted for its own key alone.',
      examples: [[{ url: 'https://apt.example.org/tools', suite: 'stable', key: 'tools.asc' }]],
    }),
});

const nvidia = z.strictObject({
  branch: z
    .union(
      [
        z.int().min(400).max(999),
        z
          .string()
          .regex(/^[4-9]\d\d$/)
          .transform(Number),
      ],
      'expected a branch such as 580',
    )
    .optional()
    .describe('Branch of the driver. Default: 580 on Ubuntu, 550 on Debian 13, 535 on Debian 12.'),
  modules: z
    .enum(['proprietary', 'open'])
    .default('proprietary')
    .describe('Kernel modules: open ones need a card from Turing on; cards from Blackwell on need them.'),
});

const archiveOfImages = /(^|\/)[\w.+-]+\.tar(\.(gz|zst|bz2|lz4))?$/;
const EXPECTED_ARCHIVE =
  'expected an archive of container images whose name ends in .tar, .tar.gz, .tar.zst, .tar.bz2 or .tar.lz4';

/** A file, or where to fetch it. */
const source = z
  .string()
  .regex(
    /^(?!\w+:\/\/).+$|^https?:\/\/[^\s/?#@]+\/[^\s?#]+$/,
    'expected a file, or an http or https address without a password',
  );
const sha256 = z.string().regex(/^[0-9a-f]{64}$/, 'expected a SHA-256: 64 digits and letters from a to f');

const k3s = z.strictObject({
  version: z
    .string()
    .regex(/^v\d+\.\d+\.\d+(-[\w.]+)?\+k3s\d+$/, `expected a release such as ${K3S_RELEASE.version}`)
    .default(K3S_RELEASE.version)
    .describe('The release. Any other than the default needs sha256.'),
  binary: source
    .optional()
    .describe(
      "The program: a file, relative to this definition, or a URL. Default: the release's, from GitHub.",
    ),
  images: source
    .regex(archiveOfImages, EXPECTED_ARCHIVE)
    .optional()
    .describe("The images of the system: a file or a URL too. Default: the release's, from GitHub."),
  sha256: z
    .strictObject({ binary: sha256.optional(), images: sha256.optional() })
    .prefault({})
    .describe("What binary and images must be. Default: the release's."),
});

// The agent's own schema says what a node understands. What would be wrong in an image that every node boots,
// such as one node's name or the order to begin a cluster, stays out; the cluster's name and its accounts have places of
// their own.
const { name: _name, cluster: _cluster, users, ...agent } = settingsSchema.shape;
const node = z.strictObject({
  ...agent,
  consensus: agent.consensus.unwrap().omit({ bootstrap: true }).prefault({}),
});

const definition = {
  name: z
    .string()
    .regex(
      /^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$/,
      'expected a name: lowercase letters, digits and dashes, 32 at most',
    )
    .default('clusteros')
    .describe("Name of the cluster; the first part of every artifact's name."),
  base: z
    .union([z.enum(BASE_NAMES), base])
    .prefault({})
    .transform((value) => (typeof value === 'string' ? { ...base.parse({}), name: value } : value))
    .describe('The base system: a name such as debian-13, or details.'),
  arch: z.enum(['amd64']).default('amd64').describe('Processor architecture.'),
  targets: z
    .array(z.enum(TARGETS))
    .min(1, 'expected at least one target')
    .default(['qcow2'])
    .describe('What to build when the command line names no target.'),
  disk: z
    .strictObject({
      size: z
        .string('expected a size such as 8GiB')
        .refine(
          (text) => sizeInBytes(text) !== undefined,
          'expected whole MiB, GiB or TiB, such as 8GiB, from 2GiB to 16TiB',
        )
        .default('8GiB')
        .describe(
          'Size of the virtual disk; the partition for the state of the node takes what the roots leave. At least two roots and 1GiB: less is raised.',
        ),
      root: z
        .string('expected a size such as 3GiB')
        .refine(
          (text) => sizeInBytes(text) !== undefined,
          'expected whole MiB, GiB or TiB, such as 3GiB, from 2GiB to 16TiB',
        )
        .default('3GiB')
        .describe('Size of each of the two places for a root file system: this image, and the next one.'),
    })
    .prefault({}),
  layers: z
    .strictObject({
      slurm: z.boolean().default(true).describe('SLURM: jobs, and the queue of the cluster.'),
      accounting: z.boolean().default(false).describe('slurmdbd and MariaDB: sacct, fair share and limits.'),
      mpi: z.boolean().default(false).describe('Open MPI, MPICH and compilers on every node.'),
      k3s: z.boolean().default(false).describe('Kubernetes (k3s), which the build fetches from its project.'),
      home: z.boolean().default(false).describe('NFS: home directories that all nodes share.'),
      jupyterhub: z
        .boolean()
        .default(false)
        .describe('JupyterHub: notebooks as jobs of SLURM; the build fetches it from PyPI.'),
      nvidia: z.boolean().default(false).describe("NVIDIA's driver, which is not free software."),
      job_logins: z
        .boolean()
        .default(false)
        .describe('Accounts may ssh only to nodes with the label login, or with a job of theirs.'),
    })
    .prefault({})
    .describe('Optional parts of the system.'),
  k3s: k3s.prefault({}).describe('Which k3s the layer k3s has.'),
  nvidia: nvidia.prefault({}).describe('Which driver the layer nvidia has.'),
  environments: z
    .record(
      z
        .string()
        .regex(
          /^(?!python3$)[a-z][a-z0-9-]{0,30}$/,
          'expected a name of small letters, digits and -, but not python3',
        ),
      z.string().min(1),
    )
    .default({})
    .describe(
      'Kernels for notebooks, by lock files of pip or conda beside this definition: {science: science.lock}.',
    ),
  images: z
    .array(z.string().regex(archiveOfImages, EXPECTED_ARCHIVE))
    .default([])
    .describe(
      'Container images for k3s on every node: archives of docker save, relative to this definition, such as app.tar.',
    ),
  packages: z
    .array(
      z
        .string()
        .regex(
          /^[a-z0-9][a-z0-9+.-]+$/,
          'expected the name of a package: lowercase letters, digits and + . -',
        ),
    )
    .default([])
    .meta({ description: 'Additional packages of the base.', examples: [['htop']] }),
  files: z
    .array(fileSchema)
    .default([])
    .meta({
      description: 'Additional files in the image.',
      examples: [[{ path: '/etc/motd', mode: '0644', text: 'Welcome.\n' }]],
    }),
  node: node
    .prefault({})
    .describe('Settings of the agent on every node; they become /etc/clusteros/node.yaml.'),
  users: users.describe(
    'First accounts of the cluster. Each is created once, and then belongs to node-agent user.',
  ),
  seed: seedSchema.prefault({}).describe('What clusteros-build seed writes to the seed of a node.'),
};

export const definitionSchema = z
  .strictObject(definition)
  .meta({ title: 'Cluster-OS definition', description: 'Definition of a Cluster-OS image (cluster.yaml).' });

export type Settings = z.output<typeof definitionSchema>;

/** The JSON Schema for editors, as text: what `clusteros-build schema` prints. */
export function jsonSchemaText(): string {
  const schema = z.toJSONSchema(definitionSchema, { io: 'input', target: 'draft-7' });
  const version = { const: DOCUMENT_VERSION, description: 'Version of this document; absent means 1.' };
  return `${JSON.stringify({ ...schema, properties: { version, ...schema.properties } }, undefined, 2)}\n`;
}
