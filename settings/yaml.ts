/** The only reader of YAML: cluster.yaml, node.yaml, install.yaml, and what cloud-init reads of a seed. */
import {
  Composer,
  type Document,
  type ErrorCode,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  visit,
} from 'yaml';
import type { PlacedMistake } from './mistakes.ts';
import { aliasFaults, type Fault, tokensOf } from './nesting.ts';
import { withPastedCause } from './pasted.ts';
import { type Place, readText } from './text.ts';

/** A YAML document as a plain value, with the place of every part of it. */
export interface YamlDocument {
  /** Undefined when it cannot be read; an empty document is an empty map. */
  readonly value: unknown;
  /** Nothing but comments. */
  readonly empty: boolean;
  /** What is wrong with it as YAML. Some documents still have a value, whose own mistakes can be reported too. */
  readonly mistakes: readonly PlacedMistake[];
  /** The place of the key or item at a path, or of the deepest part of the path that exists. */
  readonly placeOf: (path: readonly PropertyKey[]) => Place;
  /** How a value without quotes is written: `0123`, `1e5`, `true`. Undefined for anything else. */
  readonly writtenAt: (path: readonly PropertyKey[]) => string | undefined;
  /** The words of a mistake at a place, with what pasting has left on that line. */
  readonly explained: (text: string, place: Place) => string;
}

interface YamlOptions {
  /** cloud-init reads YAML 1.1, where `yes` is a boolean. */
  readonly version?: '1.1' | '1.2';
  /** Bytes. */
  readonly largest?: number;
  /** Tags of strings that the document's own program knows, each with what it makes of the string. */
  readonly tags?: Readonly<Record<string, (text: string) => unknown>>;
}

/** Far more than any honest file needs; a hostile one must not take the machine's memory or stack. */
export const LARGEST_DOCUMENT = 256 * 1024;
/** A file of one line may have thousands of mistakes. */
const LONGEST_EXPLAINED = 1000;
const START: Place = { line: 1, column: 1 };

/** Read a YAML document. Whatever the bytes are, the result is a value or mistakes: never an exception. Pure. */
export function readYaml(bytes: Uint8Array, options: YamlOptions = {}): YamlDocument {
  const largest = options.largest ?? LARGEST_DOCUMENT;
  if (bytes.length > largest)
    return unreadable(`the file is too large: expected at most ${largest / 1024} KiB`);
  const reading = readText(bytes);
  if (reading.text === undefined) return unreadable(reading.reason, reading.place);
  // A lone CR ends a line too (YAML 1.2, 5.4), which the parser does not know: a comment would take all after it.
  const text = reading.text.replace(/\r(?!\n)/g, '\n');
  try {
    return parse(text, options);
  } catch {
    return unreadable('expected YAML');
  }
}

function parse(text: string, { version = '1.2', tags = {} }: YamlOptions): YamlDocument {
  const lines = new LineCounter();
  const tokens = tokensOf(text, lines.addNewLine);
  const placeAt = (offset: number): Place => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  };
  if (!Array.isArray(tokens)) return unreadable(tokens.text, placeAt(tokens.offset));
  const explained = (words: string, { line }: Place) => {
    const [start = 0, end = text.length] = lines.lineStarts.slice(line - 1, line + 1);
    return withPastedCause(words, text.slice(start, Math.min(end, start + LONGEST_EXPLAINED)));
  };
  const mistakeAt = (offset: number, words: string) => {
    const place = placeAt(offset);
    return { path: [], text: explained(words, place), place };
  };
  const customTags = Object.entries(tags).map(([tag, resolve]) => ({ tag, resolve }));
  // The parser's own search for duplicate keys takes quadratic time.
  const composer = new Composer({ uniqueKeys: false, merge: true, logLevel: 'silent', version, customTags });
  const [document, second] = composer.compose(tokens);
  if (document === undefined) return { ...unreadable(''), value: {}, empty: true, mistakes: [] };
  keepKeysAsWritten(document);
  const faults = [
    ...[...document.errors, ...document.warnings].map(({ code, pos }) => ({
      offset: pos[0],
      text: WORDS[code],
    })),
    ...aliasFaults(document.contents),
  ];
  const mistakes = [
    // It is unclear which of two equal keys counts, but all others have a value.
    ...[...faults, ...duplicateKeys(document)].map((fault) => mistakeAt(fault.offset, fault.text)),
    ...(second === undefined ? [] : [mistakeAt(second.range[0], WORDS.MULTIPLE_DOCS)]),
  ];
  const root = document.contents as Node | null;
  const empty = root === null || (isScalar(root) && root.value === null);
  if (!empty && !isMap(root) && mistakes.length === 0)
    mistakes.push(mistakeAt(root.range?.[0] ?? 0, 'expected a map of settings at the top'));
  const sound = isMap(root) && faults.length === 0;
  const value = empty ? {} : sound ? plainValue(document) : undefined;
  if (value === undefined && mistakes.length === 0)
    mistakes.push(mistakeAt(0, 'expected a map or its alias after <<'));
  const known: Known = { targets: new Map(), pairs: new Map() };
  const nodeAt = (path: readonly PropertyKey[]) => follow(document, path, known);
  return {
    value,
    empty: empty && mistakes.length === 0,
    mistakes,
    explained,
    placeOf: (path) => placeAt(nodeAt(path).offset),
    writtenAt: (path) => {
      const { node, whole } = nodeAt(path);
      return whole && isScalar(node) && node.type === 'PLAIN' ? node.source : undefined;
    },
  };
}

/** Undefined when something that is no map is merged into one. Its aliases are within the limits. */
function plainValue(document: Document): unknown {
  try {
    return document.toJS({ maxAliasCount: -1 });
  } catch {
    return undefined;
  }
}

/** A key is a name: the Wi-Fi network `007` is not `7`. */
function keepKeysAsWritten(document: Document): void {
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && ['number', 'boolean'].includes(typeof key.value)) key.value = key.source;
    },
  });
}

function duplicateKeys(document: Document): Fault[] {
  const found: Fault[] = [];
  visit(document, {
    Map: (_, { items }) => {
      const seen = new Set<unknown>();
      for (const key of items.map((pair) => pair.key).filter(isScalar)) {
        if (seen.has(key.value)) found.push({ offset: key.range?.[0] ?? 0, text: WORDS.DUPLICATE_KEY });
        seen.add(key.value);
      }
    },
  });
  return found;
}

interface Followed {
  readonly node: unknown;
  readonly offset: number;
  /** All of the path exists. */
  readonly whole: boolean;
}

/** What was looked up before: each of thousands of mistakes asks for its place. */
interface Known {
  readonly targets: Map<unknown, unknown>;
  readonly pairs: Map<unknown, ReadonlyMap<string | undefined, Pair>>;
}

function follow(document: Document, path: readonly PropertyKey[], { targets, pairs }: Known): Followed {
  let node: unknown = document.contents;
  let offset = document.contents?.range?.[0] ?? 0;
  const resolve = (it: unknown) =>
    isAlias(it) ? targets.getOrInsertComputed(it, () => it.resolve(document)) : it;
  const keyOf = ({ key }: Pair) => (isScalar(key) ? String(key.value) : undefined);
  for (const step of path) {
    const here = resolve(node);
    if (isMap(here)) {
      // Of two equal keys the first.
      const byKey = () => new Map(here.items.toReversed().map((item) => [keyOf(item), item]));
      const pair = pairs.getOrInsertComputed(here, byKey).get(String(step));
      if (pair === undefined) return { node, offset, whole: false };
      offset = (pair.key as Node).range?.[0] ?? offset;
      node = pair.value;
    } else if (isSeq(here) && typeof step === 'number' && here.items[step] !== undefined) {
      node = here.items[step];
      offset = (node as Node).range?.[0] ?? offset;
    } else return { node, offset, whole: false };
  }
  return { node: resolve(node), offset, whole: true };
}

function unreadable(text: string, place = START): YamlDocument {
  return {
    value: undefined,
    empty: false,
    mistakes: [{ path: [], text, place }],
    placeOf: () => START,
    writtenAt: () => undefined,
    explained: (words) => words,
  };
}

/** Not the parser's messages: they repeat the content of the file, which may be a secret. */
const WORDS: Readonly<Record<ErrorCode, string>> = {
  ALIAS_PROPS: 'an alias takes no anchor and no tag',
  BAD_ALIAS: 'invalid alias or anchor',
  BAD_COLLECTION_TYPE: 'this tag does not match its value',
  BAD_DIRECTIVE: 'invalid directive',
  BAD_DQ_ESCAPE: 'invalid escape in double quotes',
  BAD_INDENT: 'invalid indentation, or an unclosed bracket',
  BAD_PROP_ORDER: 'an anchor or tag in the wrong place',
  BAD_SCALAR_START: 'a value cannot start with this character: put it in quotes',
  BLOCK_AS_IMPLICIT_KEY: 'a map inside a line: put it on its own lines, or quote the value',
  BLOCK_IN_FLOW: 'a block inside brackets',
  DUPLICATE_KEY: 'duplicate key',
  IMPOSSIBLE: 'invalid YAML',
  KEY_OVER_1024_CHARS: 'a key is too long',
  MISSING_CHAR: 'a bracket, quote, colon or comma is missing',
  MULTILINE_IMPLICIT_KEY: 'expected key: value on one line',
  MULTIPLE_ANCHORS: 'more than one anchor',
  MULTIPLE_DOCS: 'a second document starts here: expected one',
  MULTIPLE_TAGS: 'more than one tag',
  NON_STRING_KEY: 'expected a string as key',
  RESOURCE_EXHAUSTION: 'too many aliases',
  TAB_AS_INDENT: 'tabs cannot indent: use spaces',
  TAG_RESOLVE_FAILED: 'unknown tag',
  UNEXPECTED_TOKEN: 'unexpected here',
};
