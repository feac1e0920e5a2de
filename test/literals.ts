/** Finds shell, Python and systemd units in the string literals of TypeScript. Pure. */

interface Literal {
  readonly line: number;
  /** With line breaks for `\n`, and `_` for each `${...}`. */
  readonly text: string;
}

const STRING = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"/.source;
const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//.source;
/** A slash begins a pattern only where no value precedes it. */
const PATTERN = /(?<=(?:[(,=:[!&|?{;>]|\breturn)\s*)\/(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+\//.source;
const TOKEN = new RegExp(`${COMMENT}|${STRING}|${PATTERN}|[\`{}]`, 'g');
const TEMPLATE_PART = /((?:\\[\s\S]|\$(?!\{)|[^`\\$])*)(`|\$\{)/y;
/** Literals in a list that is joined to lines are one text. */
const JOINED = /\[\n((?: +['"`].*\n|\s*\/\/.*\n)+) *\]\.join\('(?:\\n|; )'\)/g;

const LANGUAGES: Readonly<Record<string, RegExp>> = {
  unit: /^\[(Unit|Service|Socket|Timer|Path|Mount|Slice|Install)\]$|^(ExecStart|ProtectSystem)=/m,
  Python: /^#!.*python|^\s*(import [\w., ]+|from [\w.]+ import .+|(async )?(def|class) \w+.*:)$/m,
  shell:
    /^#!.*sh\b|^\s*(set -[a-z]+|exec |echo |printf |export \w+=|\w+\(\) [{(]|(done|esac)\b)|; (then|do)$|\$\([a-z]| \|\| (exit|:|true)|>\/dev\/null/m,
};

/** The scripts and units of more than `longest` lines, as `LINE: LANGUAGE`. */
export function longScriptsIn(source: string, longest: number): string[] {
  return literalsIn(source)
    .filter(({ text }) => text.trim().split('\n').length > longest)
    .flatMap(({ line, text }) => {
      // GRUB's language resembles shell.
      if (/^\s*(set timeout=|menuentry )/m.test(text)) return [];
      const [language] = Object.entries(LANGUAGES).find(([, signs]) => signs.test(text)) ?? [];
      return language === undefined ? [] : [`${line}: ${language}`];
    });
}

function literalsIn(source: string): Literal[] {
  const found: Literal[] = [];
  const add = (at: number, raw: string): void => {
    const text = raw.replace(/\\([\s\S])/g, (_, letter: string) => (letter === 'n' ? '\n' : letter));
    if (text.includes('\n')) found.push({ line: source.slice(0, at).split('\n').length, text });
  };
  // Open braces; that of a `${` holds the template which continues after it.
  const open: ({ at: number; raw: string } | undefined)[] = [];
  const tokens = new RegExp(TOKEN);
  for (let match = tokens.exec(source); match !== null; match = tokens.exec(source)) {
    const [token] = match;
    if (/^['"]/.test(token)) add(match.index, token.slice(1, -1));
    if (token === '{') open.push(undefined);
    const template = token === '`' ? { at: match.index, raw: '' } : token === '}' ? open.pop() : undefined;
    if (template === undefined) continue;
    TEMPLATE_PART.lastIndex = tokens.lastIndex;
    const [, part, end] = TEMPLATE_PART.exec(source) ?? [];
    if (end === undefined) throw new Error(`the template at offset ${template.at} does not end`);
    tokens.lastIndex = TEMPLATE_PART.lastIndex;
    if (end === '`') add(template.at, template.raw + part);
    else open.push({ at: template.at, raw: `${template.raw}${part}_` });
  }
  if (open.length > 0) throw new Error('the braces do not match');
  for (const { index, 1: lines } of source.matchAll(JOINED))
    add(index, lines.replace(/^ +['"`]|['"`],?$/gm, ''));
  return found;
}
