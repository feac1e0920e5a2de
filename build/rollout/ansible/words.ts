const QUOTED = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs;

/** The words of a line as a shell splits them, up to a `#`. Undefined when a quote is not closed. Pure. */
export function wordsOf(line: string): string[] | undefined {
  const words: string[] = [];
  const word = /[ \t]*((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^ \t'"\\#])+)/sy;
  let end = 0;
  for (let found = word.exec(line); found !== null; found = word.exec(line)) {
    end = word.lastIndex;
    words.push((found[1] ?? '').replace(QUOTED, unquoted));
  }
  return /^[ \t]*(#|$)/.test(line.slice(end)) ? words : undefined;
}

function unquoted(_: string, single?: string, double?: string, escaped?: string): string {
  return single ?? double?.replace(/\\(["\\])/g, '$1') ?? escaped ?? '';
}
