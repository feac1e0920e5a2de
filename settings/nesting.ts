/** The limits of a YAML document's structure. Brackets and dashes in strings and comments are not structure. Pure. */
import { CST, isAlias, isCollection, isPair, isScalar, Lexer, type Node, Parser } from 'yaml';

const DEEPEST = 40;
/** The parser searches all anchors and aliases for each alias. */
const MOST_ALIASES = 5_000;
/** With every alias written out. A document of the largest size without aliases has fewer. */
const MOST_VALUES = 1_000_000;
const MOST_CHARACTERS = 16 << 20;

export interface Fault {
  readonly offset: number;
  readonly text: string;
}

const TOO_DEEP = `nested too deeply: expected at most ${DEEPEST} levels`;

/** The syntax of a text. It ends at the first level too many: later steps recurse, and would overflow the stack. */
export function tokensOf(text: string, onNewLine: (offset: number) => void): CST.Token[] | Fault {
  const parser = new Parser(onNewLine);
  const tokens: CST.Token[] = [];
  onNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    const { offset } = parser;
    for (const token of parser.next(lexeme)) tokens.push(token);
    if (parser.stack.length > DEEPEST && parser.stack.filter(CST.isCollection).length > DEEPEST)
      return { offset, text: TOO_DEEP };
  }
  return [...tokens, ...parser.end()];
}

interface Extent {
  readonly values: number;
  readonly characters: number;
  readonly levels: number;
}

const NOTHING: Extent = { values: 0, characters: 0, levels: 0 };

/** Aliases without an anchor or inside their own, and the limit that the document exceeds when they are written out. */
export function aliasFaults(root: Node | null): Fault[] {
  const faults: Fault[] = [];
  const anchors = new Map<string, Extent | 'open'>();
  let aliases = 0;
  const measure = (node: unknown): Extent => {
    if (isPair(node)) return together([node.key, node.value].map(measure));
    if (isAlias(node)) {
      aliases += 1;
      const found = anchors.get(node.source);
      if (typeof found === 'object') return found;
      const text = found === undefined ? 'unknown alias' : 'an alias inside its own anchor';
      faults.push({ offset: node.range?.[0] ?? 0, text });
    }
    if (!isScalar(node) && !isCollection(node)) return NOTHING;
    const { anchor } = node;
    if (anchor !== undefined) anchors.set(anchor, 'open');
    const inner = isScalar(node)
      ? { values: 0, characters: node.source?.length ?? 0, levels: -1 }
      : together(node.items.map(measure));
    const extent = { ...inner, values: inner.values + 1, levels: inner.levels + 1 };
    // An anchor of the same name inside it is the later one.
    if (anchor !== undefined && anchors.get(anchor) === 'open') anchors.set(anchor, extent);
    return extent;
  };
  const text = exceeded(measure(root), aliases);
  return text === undefined ? faults : [...faults, { offset: 0, text }];
}

function together(parts: readonly Extent[]): Extent {
  return parts.reduce(
    (sum, part) => ({
      values: sum.values + part.values,
      characters: sum.characters + part.characters,
      levels: Math.max(sum.levels, part.levels),
    }),
    NOTHING,
  );
}

function exceeded({ values, characters, levels }: Extent, aliases: number): string | undefined {
  if (aliases > MOST_ALIASES) return `too many aliases: expected at most ${MOST_ALIASES}`;
  if (values > MOST_VALUES) return `too many aliases: expected at most ${MOST_VALUES} values in total`;
  if (characters > MOST_CHARACTERS)
    return `too many aliases: expected at most ${MOST_CHARACTERS >> 20} MiB of strings in total`;
  return levels > DEEPEST ? TOO_DEEP : undefined;
}
