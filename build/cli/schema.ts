import { fileURLToPath } from 'node:url';
import { INSTALLED } from '../../bin/installation.mjs';
import { jsonSchemaText } from '../definition/schema.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND, files } from '../host.ts';
import type { Register } from './context.ts';

/** The JSON Schema for editors, beside the schema that it is made from. */
export const SCHEMA_FILE = fileURLToPath(new URL('../definition/cluster.schema.json', import.meta.url));

export const registerSchema: Register = (program, context) => {
  program
    .command('schema')
    .description("print the definition's JSON Schema: every setting with its default and meaning")
    .option('--write', 'update the schema file in a git clone, for editors')
    .action(async ({ write }: { write?: boolean }) => {
      if (!write) return context.answer(JSON.parse(jsonSchemaText()), jsonSchemaText);
      if (INSTALLED) {
        throw new OperatorError({
          code: 'usage',
          message: '--write works only in a git clone, and this is an installed package',
          fix: `run: ${COMMAND} schema > cluster.schema.json`,
        });
      }
      await files.writeAtomic(SCHEMA_FILE, jsonSchemaText());
      context.answer({ file: SCHEMA_FILE }, () => `wrote ${SCHEMA_FILE}`);
    });
};
