/** Round up to a multiple. */
export function upTo(value: number, multiple: number): number {
  return Math.ceil(value / multiple) * multiple;
}
