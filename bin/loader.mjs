/**
 * Makes an installed package run as a clone does. Node strips no types below node_modules, and npm chooses the newest
 * versions for the packages of packages. Source: "Customization hooks" in Node's module API.
 */
import * as fs from 'node:fs';
import { createRequire, isBuiltin, registerHooks, stripTypeScriptTypes } from 'node:module';
import { pathToFileURL } from 'node:url';
import { PINS, ROOT } from './installation.mjs';
import { pinFor } from './pins.mjs';

const ROOT_URL = pathToFileURL(`${ROOT}/`).href;
const MANIFEST_URL = `${ROOT_URL}package.json`;
const PACKAGE = /^(?:@[^/]+\/)?[\w-][\w.-]*(?=\/|$)/;

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = MANIFEST_URL, conditions } = context;
    const name =
      isBuiltin(specifier) || parentURL === MANIFEST_URL ? undefined : PACKAGE.exec(specifier)?.[0];
    const importer = PACKAGE.exec(parentURL.replace(/^.*\/node_modules\//, ''))?.[0] ?? '';
    const pin = name === undefined ? undefined : pinFor(PINS, name, importer);
    if (name === undefined || pin === undefined) return next(specifier, context);
    const pinned = `${pin.dependency}${specifier.slice(name.length)}`;
    // require() searches from its own module, whatever parentURL says.
    if ([...conditions].includes('require'))
      return next(createRequire(MANIFEST_URL).resolve(pinned), context);
    return next(pinned, { ...context, parentURL: MANIFEST_URL });
  },
  load(url, context, next) {
    if (!url.startsWith(ROOT_URL) || !url.endsWith('.ts')) return next(url, context);
    const source = stripTypeScriptTypes(fs.readFileSync(new URL(url), 'utf8'));
    return { format: 'module', source, shortCircuit: true };
  },
});
