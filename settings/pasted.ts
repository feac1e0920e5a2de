/** What web pages, mail and terminals add to text that is copied from them. Pure. */

const CHARACTERS: readonly (readonly [RegExp, string, string])[] = [
  [/[\u00a0\u2007\u202f]/, 'a no-break space', 'replace it with a space'],
  [/[\u2000-\u200a\u205f\u3000]/, 'a typographic space', 'replace it with a space'],
  [/[\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/, 'an invisible character', 'delete it'],
  [/[\u2018-\u201f]/, 'a typographic quote', `replace it with ' or "`],
  [/[\u2010-\u2015\u2212]/, 'a typographic dash', 'replace it with -'],
  [/\u2026/, 'an ellipsis', 'copy the whole text'],
];

/** `a no-break space (U+00A0) in column 5: replace it with a space`; undefined for a line without such a thing. */
export function pastedIn(line: string): string | undefined {
  if (/^\s*(```|~~~)/.test(line)) return 'a Markdown code fence: delete the line';
  if (/^(\([\w.-]+\) )?(\[?[\w.-]+@[\w.-]+[: ][^$#%]{0,200}[$#%]|PS [^>]{1,200}>|[$%]) \S/.test(line))
    return 'a shell prompt: delete it and its command';
  for (const [pattern, name, fix] of CHARACTERS) {
    const at = line.search(pattern);
    if (at !== -1) return `${name} (${codePointOf(line.charAt(at))}) in column ${at + 1}: ${fix}`;
  }
  return undefined;
}

/** The words of a mistake, with its probable cause if the line has one. A comment is no cause. */
export function withPastedCause(text: string, line: string): string {
  const whole = pastedIn(line);
  const cause = whole?.startsWith('a shell prompt') ? whole : pastedIn(line.replace(/(^|[ \t])#.*/, ''));
  return cause === undefined ? text : `${text}; the line has ${cause}`;
}

/** `U+00A0`. */
export function codePointOf(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}
