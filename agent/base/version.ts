/** Put in by esbuild (`define`); absent when the TypeScript runs directly. */
declare const CLUSTEROS_VERSION: string | undefined;
declare const CLUSTEROS_BUILD: string | undefined;

export const VERSION: string =
  typeof CLUSTEROS_VERSION === 'string' ? CLUSTEROS_VERSION : '0.0.0-development';

/** A digest of the program: it differs between two agents of one version. */
export const BUILD: string = typeof CLUSTEROS_BUILD === 'string' ? CLUSTEROS_BUILD : 'sources';

/** With build metadata, which comparisons of semantic versions ignore. */
export const FULL_VERSION = `${VERSION}+${BUILD}`;
