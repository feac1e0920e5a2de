/**
 * The lock file as dependencies of package.json. npm ignores the lock file of a package that it installs, and npm 12 its
 * shrinkwrap too, so every locked package is an exact dependency: `"ms": "=2.1.3"`. A second version of a package gets
 * an alias that names the package which needs it: `"winston--is-stream": "npm:is-stream@2.0.1"`. Pure.
 *
 * A place is a folder as the lock file names it: `node_modules/winston/node_modules/is-stream`.
 */

const JOINT = '--';

/**
 * @typedef {{ readonly dependency: string, readonly place: string, readonly version: string }} Pin
 * @typedef {{ version?: string, name?: string, dev?: boolean, os?: unknown }} Locked
 */

/** Whether `npm run pins` wrote a dependency. @param {string} range */
export function isGenerated(range) {
  return /^(=|npm:)/.test(range);
}

/** Whether a place is, or is below, the folder of an alias. A clone loads nothing from there. @param {string} place */
export function isAlias(place) {
  return place.includes(JOINT);
}

/**
 * The dependencies that pin every package of a lock file. Packages for one platform are pinned by the package that
 * chooses among them.
 *
 * @param {Readonly<Record<string, Locked>>} locked `packages` of package-lock.json
 * @param {Readonly<Record<string, string>>} dependencies of package.json
 * @returns {Record<string, string>}
 */
export function pinnedDependencies(locked, dependencies) {
  const pins = Object.entries(locked)
    .filter(([place, { dev, os }]) => place !== '' && !dev && os === undefined && !isAlias(place))
    .map(([place, { version }]) => {
      const [first = '', ...below] = place.slice('node_modules/'.length).split('/node_modules/');
      if (below.length === 0) return [first, `=${version}`];
      const alias = [first, ...below.map((name) => name.replace(/^@.*\//, ''))].join(JOINT);
      return [alias, `npm:${below.at(-1)}@${version}`];
    });
  const direct = Object.entries(dependencies).filter(([, range]) => !isGenerated(range));
  return Object.fromEntries([...pins, ...direct].sort(([a = ''], [b = '']) => a.localeCompare(b, 'en')));
}

/**
 * The place of each dependency in a clone.
 *
 * @param {Readonly<Record<string, string>>} dependencies of package.json
 * @returns {Pin[]}
 */
export function pinsIn(dependencies) {
  /** @type {(dependency: string) => Pin} */
  const pinOf = (dependency) => {
    const range = dependencies[dependency] ?? '';
    const [, name, version = range.replace(/^=/, '')] = /^npm:(.+)@(.+)$/.exec(range) ?? [];
    if (name === undefined) return { dependency, place: `node_modules/${dependency}`, version };
    const above = pinOf(dependency.slice(0, dependency.lastIndexOf(JOINT)));
    return { dependency, place: `${above.place}/node_modules/${name}`, version };
  };
  return Object.keys(dependencies).map(pinOf);
}

/**
 * The pin that a clone loads for an import, by Node's search from the importer upwards.
 *
 * @param {readonly Pin[]} pins
 * @param {string} name of the imported package
 * @param {string} importer the dependency that imports it; any other name for our own sources
 */
export function pinFor(pins, name, importer) {
  const from = pins.find(({ dependency }) => dependency === importer)?.place ?? '';
  const [nearest] = pins
    .filter(({ place }) => `/${place}`.endsWith(`/node_modules/${name}`))
    .filter(({ place }) =>
      `${from}/node_modules/`.replace(/^\//, '').startsWith(place.slice(0, -name.length)),
    )
    .sort((a, b) => b.place.length - a.place.length);
  return nearest;
}
