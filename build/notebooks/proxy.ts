import * as path from 'node:path';
import { build } from 'esbuild';
import { packageFolder } from '../../bin/installation.mjs';
import { licencesIn } from '../agent/components.ts';
import { type LockedTree, withLockedTree } from '../agent/locked-tree.ts';
import { packageFolders } from '../agent/source.ts';
import { files } from '../host.ts';

const PACKAGE = 'node_modules/configurable-http-proxy';

/** A file of the proxy, by its path below the proxy's folder in the image. */
type ProxyFiles = Readonly<Record<string, string>>;

/**
 * JupyterHub's proxy as one module, with the two kinds of files that it reads beside itself. The node agent runs it: see
 * agent/workloads/jupyterhub/cli.ts.
 */
export function proxyFiles(): Promise<ProxyFiles> {
  return withLockedTree(proxyFilesIn);
}

async function proxyFilesIn(tree: LockedTree): Promise<ProxyFiles> {
  const { outputFiles, metafile } = await build({
    entryPoints: [`${PACKAGE}/bin/configurable-http-proxy`],
    ...tree,
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    tsconfigRaw: '{}',
    minifySyntax: true,
    minifyWhitespace: true,
    // Its main program has a name without an extension.
    loader: { '': 'js' },
    // The package debug takes it if it is there, and only a clone has it.
    external: ['supports-color'],
    legalComments: 'none',
    logLevel: 'silent',
    outfile: 'proxy.mjs',
    // Libraries in CommonJS ask for Node's own modules with require().
    banner: {
      js: "import{createRequire as requireFrom}from'node:module';const require=requireFrom(import.meta.url);",
    },
  });
  const pages = (await files.listFolder(path.join(packageFolder(PACKAGE), 'lib/error'))).sort();
  const read = (name: string) => files.readText(path.join(packageFolder(PACKAGE), name));
  return {
    'bin/proxy.mjs': outputFiles[0]?.text ?? '',
    'package.json': await read('package.json'),
    LICENCES: await noticesOf(packageFolders(Object.keys(metafile.inputs))),
    ...Object.fromEntries(
      await Promise.all(pages.map(async (name) => [`bin/error/${name}`, await read(`lib/error/${name}`)])),
    ),
  };
}

async function noticesOf(folders: readonly string[]): Promise<string> {
  const texts = folders.map(async (folder) => {
    const parts = await licencesIn(packageFolder(folder));
    return `${folder.replace(/^.*node_modules\//, '')}\n\n${parts.join('\n')}\n`;
  });
  return (await Promise.all(texts)).join('\n');
}
