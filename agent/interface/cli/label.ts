import { type LabelChanges, labelChangesSchema } from '../../base/config/labels.ts';
import { AgentError } from '../../base/errors.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { changeLabels, wordsFor } from '../operations/label.ts';
import { askMembers, type Context, call, type Options, printResult, tell } from './context.ts';

interface LabelOptions extends Options {
  readonly reset?: boolean;
}

/** @throws AgentError `label.wrong`, and what the agent refuses */
export async function label(
  context: Context,
  options: LabelOptions,
  [node = '', ...words]: readonly string[],
): Promise<void> {
  const { id, name, labels } = findMember(await askMembers(context), node);
  if (words.length === 0 && !options.reset) {
    printResult(context, options, { id, name, labels }, (it) =>
      Object.keys(it.labels).length === 0 ? `${it.name} has no labels` : wordsFor(it.labels),
    );
    return;
  }
  const reset = options.reset ? { reset: true } : {};
  tell(
    context,
    options,
    await call(context, changeLabels, { node: id, changes: changesIn(words), ...reset }),
  );
}

function changesIn(words: readonly string[]): LabelChanges {
  const changes: Record<string, string | null> = {};
  for (const word of words) {
    const at = word.indexOf('=');
    const isGone = at < 0 && word.endsWith('-');
    const [key, value] = isGone
      ? [word.slice(0, -1), null]
      : [word.slice(0, Math.max(0, at)), word.slice(at + 1)];
    const read = labelChangesSchema.safeParse({ [key]: value });
    // The schema ignores keys with a special meaning in JavaScript, such as `__proto__`.
    if (!read.success || Object.keys(read.data).length === 0) throw wrong(word);
    changes[key] = value;
  }
  return changes;
}

function wrong(word: string): AgentError {
  return new AgentError({
    code: 'label.wrong',
    exit: 'usage',
    message: `invalid label change: ${JSON.stringify(word.slice(0, 80))}`,
    fix: 'use KEY=VALUE to set a label and KEY- to remove it; a key has lower-case letters, digits and inner . _ -; key and value have at most 63 characters each',
  });
}
