/** Words of a submission are bytes, and need not be UTF-8. As text, each byte of such a word is a lone surrogate. Pure. */
import { isUtf8 } from 'node:buffer';

const FIRST = 0xdc00;

export function textOf(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  return Array.from(bytes, (byte) => String.fromCharCode(byte < 0x80 ? byte : FIRST + byte)).join('');
}

/** The words of a list in which each ends with a zero. */
export function wordsIn(bytes: Buffer): string[] {
  return bytes
    .toString('latin1')
    .split('\0')
    .map((word) => textOf(Buffer.from(word, 'latin1')));
}

export function bytesOf(text: string): Buffer {
  const parts = text.split(/([\udc80-\udcff])/u);
  return Buffer.concat(
    parts.map((it, at) => (at % 2 === 0 ? Buffer.from(it) : Buffer.of(it.charCodeAt(0) - FIRST))),
  );
}
