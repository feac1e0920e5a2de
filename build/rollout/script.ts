/** The shell scripts of `scripts/`, as texts that need no other file on a machine. */
import { sourceFiles } from '../host.ts';

type Values = Readonly<Record<string, string>>;

const SCRIPTS = new URL('./scripts/', import.meta.url);
const INCLUDE = /^\. \.\/([\w-]+\.sh)$/gm;

/**
 * A script without its opening comment. A line `. ./NAME.sh` is replaced by that script, and `@NAME@` by its value.
 *
 * @param values shell text: quote them first
 */
export function script(name: string, values: Values = {}): string {
  return filled(withIncludes(name), values);
}

/** @throws Error for a placeholder `@NAME@` without a value */
export function filled(text: string, values: Values): string {
  return text.replace(/@([A-Z][A-Z\d_]*)@/g, (placeholder, key: string) => {
    const value = values[key];
    if (value === undefined) throw new Error(`no value for ${placeholder}`);
    return value;
  });
}

function withIncludes(name: string): string {
  return sourceFiles
    .script(new URL(name, SCRIPTS))
    .replace(INCLUDE, (_, included: string) => withIncludes(included).trim());
}
