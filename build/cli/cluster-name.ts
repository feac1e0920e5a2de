import type { Command } from 'commander';
import { DEFAULT_NAME } from '../docker/spec.ts';
import { OperatorError } from '../errors.ts';

/** The name of the quick cluster, on every command of its family. */
export function named(command: Command): Command {
  return command.option(
    '--name <name>',
    'name of the quick cluster, and prefix of its containers',
    clusterName,
    DEFAULT_NAME,
  );
}

/** It is a part of paths, also of the one that `clean` removes. @throws OperatorError `flag.invalid` */
function clusterName(text: string): string {
  if (/^[a-z][a-z0-9-]{0,30}$/.test(text)) return text;
  throw new OperatorError({
    code: 'flag.invalid',
    message: `invalid value for --name: "${text}"`,
    fix: 'use at most 31 lowercase letters, digits and dashes, starting with a letter',
  });
}
