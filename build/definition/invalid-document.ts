import { count } from '../../agent/base/plural.ts';
import { describeMistake, type PlacedMistake } from '../../settings/mistakes.ts';
import { LARGEST_DOCUMENT } from '../../settings/yaml.ts';
import { OperatorError } from '../errors.ts';
import { files } from '../host.ts';

const MOST_SHOWN = 40;

/** What a document is, for messages about it. */
interface Kind {
  /** `definition`: also the first part of the codes. */
  readonly name: 'definition' | 'inventory' | 'settings';
  /** How to get one, or to name another. */
  readonly create: string;
  /** Where all of its settings are explained. */
  readonly manual: string;
  /** Bytes; by default those of any YAML document. */
  readonly largest?: number;
}

/**
 * The bytes of a document that the operator names.
 *
 * @throws OperatorError `<name>.missing`, `file.unreadable`
 */
export async function readDocumentFile(
  file: string,
  { name, create, largest = LARGEST_DOCUMENT }: Kind,
): Promise<Uint8Array> {
  const status = await files.statOrUndefined(file);
  if (!status?.isFile()) {
    throw new OperatorError({
      code: `${name}.missing`,
      message: status === undefined ? `${name} ${file} not found` : `${file} is not a file`,
      fix: create,
    });
  }
  // A larger file is refused by its size; there is no need to read it for that.
  return status.size > largest ? new Uint8Array(largest + 1) : await files.readBytes(file);
}

/** Every mistake of a document with its place, as one error. A mistake names its own file if it is in another. */
export function invalidDocument(
  file: string,
  mistakes: readonly (PlacedMistake & { readonly file?: string | undefined })[],
  { name, manual }: Kind,
): OperatorError {
  const lines = mistakes
    .slice(0, MOST_SHOWN)
    .map((mistake) => describeMistake(mistake.file ?? file, mistake));
  if (mistakes.length > MOST_SHOWN) lines.push(`... and ${mistakes.length - MOST_SHOWN} more`);
  return new OperatorError({
    code: `${name}.invalid`,
    message: `${count(mistakes.length, 'error')} in the ${name} ${file}`,
    evidence: lines.join('\n'),
    fix: `correct ${mistakes.length === 1 ? 'this line' : 'these lines'}; for all settings, see: ${manual}`,
  });
}
