import { stringify } from 'yaml';
import { z } from 'zod';
import { DOCUMENT_VERSION } from '../../settings/check.ts';
import { definitionSchema, type Settings } from './schema.ts';

/**
 * A definition to begin with: name and release key, and every other setting commented out with its meaning and default. Made
 * from the schema, so that it always matches.
 *
 * @param schemaPath where editors find the JSON Schema, as written into the first line
 */
export function definitionTemplate(name: string, schemaPath: string, release?: Settings['release']): string {
  const { properties = {} } = z.toJSONSchema(definitionSchema, { io: 'input' }) as JsonSchema;
  const set: Readonly<Record<string, string | undefined>> = {
    name: `name: ${name}`,
    release: release && stringify({ release }).trimEnd(),
  };
  const sections = Object.entries(properties).map(([key, schema]) =>
    set[key] !== undefined
      ? [`# ${schema.description ?? ''}`, set[key]]
      : section(key, schema).map((line) => `# ${line}`),
  );
  const head = [
    `# yaml-language-server: $schema=${schemaPath}`,
    '# Definition of a Cluster-OS image. Commented lines show the default or an example.',
    `version: ${DOCUMENT_VERSION}`,
  ];
  return `${[head, ...sections].map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly anyOf?: readonly JsonSchema[];
  readonly description?: string;
  readonly default?: unknown;
  readonly examples?: readonly unknown[];
}

/** A setting with its meaning above it, as it would stand in the file. */
function section(key: string, schema: JsonSchema): string[] {
  const comment = schema.description === undefined ? [] : [`# ${schema.description}`];
  const properties = schema.properties ?? schema.anyOf?.find((branch) => branch.properties?.name)?.properties;
  if (properties !== undefined) {
    const inner = Object.entries(properties).flatMap(([name, part]) => section(name, part));
    return [...comment, `${key}:`, ...inner.map((line) => `  ${line}`)];
  }
  const value = schema.examples?.[0] ?? schema.default;
  return [
    ...comment,
    ...stringify({ [key]: value ?? null }, { nullStr: '' })
      .trimEnd()
      .split('\n')
      .map((line) => line.trimEnd()),
  ];
}
