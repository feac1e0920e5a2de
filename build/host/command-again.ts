import { COMMAND } from './command-name.ts';
import { pasteable } from './process.ts';

/**
 * This command as it was typed, ready to paste, with other flags. The value of a variable that holds a key or a token
 * is left out.
 *
 * @param changes flag to its new value, or to undefined to drop it; true and false for a flag without a value
 */
export function commandAgain(
  changes: Readonly<Record<string, string | boolean | undefined>>,
  words: readonly string[] = process.argv.slice(2),
): string {
  const isChanged = (word: string) => Object.hasOwn(changes, word.split('=')[0] ?? '');
  const takesValue = (word = '') => Object.hasOwn(changes, word) && typeof changes[word] !== 'boolean';
  const kept = words.filter((word, at) => !isChanged(word) && !takesValue(words[at - 1]));
  const added = Object.entries(changes).flatMap(([flag, value]) => {
    if (value === undefined || value === false) return [];
    return value === true ? [flag] : [flag, value];
  });
  const shown = kept.map((word) => word.replace(/^((?:--env=)?[A-Z0-9_]*(?:KEY|TOKEN))=.*/s, '$1=...'));
  return `${COMMAND} ${pasteable([...shown, ...added])}`;
}

/** Another command for the definition that was named, if one was. */
export function commandFor(definition: string | undefined, ...words: readonly string[]): string {
  return `${COMMAND} ${pasteable([...words, ...(definition === undefined ? [] : ['--definition', definition])])}`;
}
