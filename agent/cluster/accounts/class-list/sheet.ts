/** The table in a file that a spreadsheet has saved as text. Pure. */
import { CsvError, parse } from 'csv-parse/sync';
import { encodingOf } from '../../../../settings/text.ts';

export interface Sheet {
  readonly delimiter: string;
  /** Without empty ones. */
  readonly rows: readonly Row[];
}

export interface Row {
  /** Where it ends, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
}

interface SheetText {
  readonly text: string;
  /** It was not plain UTF-8, so its program needs a byte order mark to read that. */
  readonly needsMark: boolean;
}

const DELIMITERS = [',', ';', '\t'];

/** UTF-8, UTF-16, or else the Western encoding of Windows. Undefined for what is no text. */
export function textOf(bytes: Uint8Array): SheetText | undefined {
  const encoding = encodingOf(bytes);
  const unicode = new TextDecoder(encoding).decode(bytes);
  const isPlain = encoding === 'utf-8' && bytes[0] !== 0xef;
  const text =
    isPlain && unicode.includes('\ufffd') ? new TextDecoder('windows-1252').decode(bytes) : unicode;
  return text.includes('\0') ? undefined : { text, needsMark: !isPlain || text !== unicode };
}

/** One reading for each delimiter by which the quotes fit. */
export function sheetsIn(text: string): Sheet[] {
  return DELIMITERS.flatMap((delimiter) => {
    const rows: Row[] = [];
    try {
      // One kind of line break, so that lines are counted as an editor does.
      parse(text.replace(/\r\n?/g, '\n'), {
        ...{ delimiter, relax_column_count: true, relax_quotes: true, ltrim: delimiter !== '\t' },
        on_record: (record: string[], { lines }) => {
          const cells = record.map(plain);
          if (cells.some((cell) => cell !== '')) rows.push({ line: lines, cells });
          return null;
        },
      });
    } catch (error) {
      if (error instanceof CsvError) return [];
      throw error;
    }
    return [{ delimiter, rows }];
  });
}

/** A line of CSV. A cell that a spreadsheet would calculate begins with an apostrophe. */
export function lineOf(cells: readonly string[], delimiter: string): string {
  const quoted = cells.map(
    (cell) => `"${cell.replace(/^[=+\-@\uff1d\uff0b\uff0d\uff20]/, "'$&").replaceAll('"', '""')}"`,
  );
  return `${quoted.join(delimiter)}\r\n`;
}

/** On one line, and without what is invisible or controls a terminal. */
function plain(cell: string): string {
  return cell
    .replace(/\s+/g, ' ')
    .replace(/[\p{Cc}\p{Cf}]/gu, '')
    .trim();
}
