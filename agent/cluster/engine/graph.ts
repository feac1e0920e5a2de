import type { Controller } from './controller.ts';

type Wiring = Pick<Controller, 'name' | 'inputs' | 'outputs'>;

/**
 * Controllers as boxes and resources as round ones, as Mermaid draws it (https://mermaid.js.org/syntax/flowchart.html):
 * an arrow leads from each resource to who reads it, and from each controller to what it writes. What the node itself
 * says (`facts`) nobody writes. Pure.
 */
export function graphText(controllers: readonly Wiring[]): string {
  const written = new Set(controllers.flatMap(({ outputs }) => outputs));
  const resources = new Set([...written, ...controllers.flatMap(({ inputs }) => inputs)]);
  const round = [...resources].sort().map((name) => `  ${name}([${name}])`);
  const arrows = controllers.flatMap(({ name, inputs, outputs }) => [
    ...(inputs.length === 0 ? [] : [`  ${[...inputs].sort().join(' & ')} --> ${boxOf(name)}`]),
    ...(outputs.length === 0 ? [] : [`  ${boxOf(name)} --> ${[...outputs].sort().join(' & ')}`]),
  ]);
  return ['flowchart LR', ...round, ...arrows].map((line) => `${line}\n`).join('');
}

/** A controller may have the name of its resource. */
function boxOf(name: string): string {
  return `c-${name}[${name}]`;
}
