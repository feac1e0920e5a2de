/** Scripts of the agent. The executable has no files beside it, so it carries their texts. */
import { readFileSync } from 'node:fs';

/** Every `*.sh` and template `*.in` below agent/ as JSON, put in by build/agent/source.ts; absent when the TypeScript runs directly. */
declare const CLUSTEROS_SCRIPTS: string | undefined;

/** @param name its path below agent/ */
export function embeddedScript(name: string): string {
  if (typeof CLUSTEROS_SCRIPTS === 'undefined')
    return readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8');
  const text = (JSON.parse(CLUSTEROS_SCRIPTS) as Record<string, string>)[name];
  if (text === undefined) throw new Error(`the agent was built without ${name}`);
  return text;
}
