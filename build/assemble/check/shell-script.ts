/** The simple commands in a script of sh or bash, also those in substitutions. It runs nothing and expands nothing. Pure. */

/** Stands in a word for what is known only when the script runs. */
export const EXPANSION = '\0';

interface Script {
  /** Each without its assignments and redirections, and its words without quotes. */
  readonly commands: string[][];
  readonly functions: string[];
}

interface Reader extends Script {
  readonly text: string;
  at: number;
  /** Here-documents whose text begins at the next line. */
  readonly documents: string[];
}

/** A command follows each of these. */
const KEYWORDS = new Set('! { } do done elif else esac fi if then time until while'.split(' '));

export function readScript(text: string): Script {
  const reader: Reader = { text, at: 0, commands: [], functions: [], documents: [] };
  while (reader.at < text.length) readList(reader);
  return { commands: reader.commands, functions: reader.functions };
}

/** Up to the parenthesis that closes it, or the end. */
function readList(reader: Reader): void {
  let words: string[] = [];
  const finish = () => {
    if (words.length > 0) reader.commands.push(words);
    words = [];
  };
  while (skipBlanks(reader) && !take(reader, /\)/y)) {
    if (take(reader, /;;&?|;&/y)) {
      finish();
      skipPatterns(reader);
    } else if (readRedirection(reader)) continue;
    else if (takeNewline(reader) || take(reader, /[;&|]/y)) finish();
    else if (take(reader, /\(\s*\)/y)) reader.functions.push(...words.splice(0));
    else if (take(reader, /\((?=\()/y)) skipParentheses(reader);
    else if (take(reader, /\(/y)) readList(reader);
    else if (words.length > 0) words.push(readWord(reader));
    else words = readStart(reader);
  }
  finish();
}

/** @returns the name of a command; nothing for what precedes one */
function readStart(reader: Reader): string[] {
  if (take(reader, /\w+\+?=\(/y)) skipParentheses(reader);
  else if (take(reader, /\w+(\[[^\]\s]*\])?\+?=/y)) readWord(reader);
  else if (take(reader, /case\s+/y)) {
    readWord(reader);
    take(reader, /\s*in\b/y);
    skipPatterns(reader);
  } else if (take(reader, /function\s+/y)) reader.functions.push(readWord(reader));
  else if (!take(reader, /\[\[\s.*?\s\]\](?![^\s;&|)])/sy)) {
    const word = readWord(reader);
    if (!KEYWORDS.has(word)) return [word];
  }
  return [];
}

/** Up to the commands of the next branch of a `case`, or past its end. */
function skipPatterns(reader: Reader): void {
  while (skipBlanks(reader) && !take(reader, /\)|esac(?![^\s;&|)<>])/y))
    if (!takeNewline(reader) && !take(reader, /[(|;&<>]/y)) readWord(reader);
}

function readRedirection(reader: Reader): boolean {
  if (take(reader, /\d*<<(?!<)-?[ \t]*/y)) reader.documents.push(readWord(reader));
  else if (take(reader, /(\d*|&)(<<<|[<>]&|>>|<>|>\||[<>](?!\())[ \t]*/y)) readWord(reader);
  else return false;
  return true;
}

function takeNewline(reader: Reader): boolean {
  if (!take(reader, /\n/y)) return false;
  for (const end of reader.documents.splice(0))
    for (let line = ''; line.trim() !== end && reader.at < reader.text.length; )
      line = take(reader, /[^\n]*\n?/y);
  return true;
}

function readWord(reader: Reader): string {
  let word = '';
  for (;;) {
    const plain = take(reader, /[^\s;&|()<>'"\\$`]+/y);
    if (plain) word += plain;
    else if (take(reader, /[<>]\(/y)) word += readSubstitution(reader);
    else if (take(reader, /"/y)) word += readUpTo(reader, '"');
    else if (take(reader, /'/y)) word += take(reader, /[^']*'?/y).slice(0, -1);
    else if (/[\\$`]/.test(reader.text.charAt(reader.at))) word += readSpecial(reader);
    else return word;
  }
}

/** Inside double quotes, or the braces of a parameter. */
function readUpTo(reader: Reader, end: '"' | '}'): string {
  let text = '';
  while (reader.at < reader.text.length) {
    const next = reader.text.charAt(reader.at);
    if (/[\\$`]/.test(next)) text += readSpecial(reader);
    else {
      reader.at += 1;
      if (next === end) break;
      text += next === '"' ? readUpTo(reader, '"') : next;
    }
  }
  return text;
}

/** What begins with a backslash, a dollar sign or a backquote. */
function readSpecial(reader: Reader): string {
  const escaped = take(reader, /\\.?/sy);
  if (escaped) return escaped === '\\\n' ? '' : escaped.slice(1);
  if (take(reader, /\$\((?=\()/y)) skipParentheses(reader);
  else if (take(reader, /\$\(/y)) readSubstitution(reader);
  else if (take(reader, /\$\{/y)) readUpTo(reader, '}');
  else if (take(reader, /`/y))
    reader.commands.push(...readScript(take(reader, /[^`]*`?/y).slice(0, -1)).commands);
  else take(reader, /\$(\w+|[$#?*@!-])?/y);
  return EXPANSION;
}

function readSubstitution(reader: Reader): string {
  readList(reader);
  return EXPANSION;
}

/** Arithmetic or an array, after its first parenthesis. */
function skipParentheses(reader: Reader): void {
  for (let depth = 1; depth > 0 && reader.at < reader.text.length; ) {
    if (take(reader, /\(/y)) depth += 1;
    else if (take(reader, /\)/y)) depth -= 1;
    else if (!take(reader, /[\s;&|<>]/y)) readWord(reader);
  }
}

/** Also comments. @returns whether anything follows */
function skipBlanks(reader: Reader): boolean {
  take(reader, /([^\S\n]|\\\n)*(#[^\n]*)?/y);
  return reader.at < reader.text.length;
}

/** @param pattern sticky @returns what it matched at the reader's place, which moves past it */
function take(reader: Reader, pattern: RegExp): string {
  pattern.lastIndex = reader.at;
  const found = pattern.exec(reader.text)?.[0] ?? '';
  reader.at += found.length;
  return found;
}
