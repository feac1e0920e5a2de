/** CRC-32C (Castagnoli, reflected), as ext4 uses it: no final inversion, the seed is passed on. RFC 3720, B.4. */
const TABLE = new Int32Array(256).map((_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0x82f63b78 : value >>> 1;
  return value;
});

/** The same for a byte that one, two and three more follow: "slicing by 4" (Kounavis and Berry, 2005). */
const SECOND = TABLE.map((crc) => afterByte(crc, 0));
const THIRD = SECOND.map((crc) => afterByte(crc, 0));
const FOURTH = THIRD.map((crc) => afterByte(crc, 0));

/** Continue `seed` (0xffffffff at the start) over `bytes`. */
export function crc32c(seed: number, bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  // Signed throughout: V8 would hold larger numbers as floats.
  let crc = seed | 0;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) crc = afterWord(crc, view.getInt32(at, true));
  for (; at < bytes.length; at++) crc = afterByte(crc, view.getUint8(at));
  return crc >>> 0;
}

/** Continue `seed` over a little-endian 32-bit number. */
export function crc32cOfNumber(seed: number, value: number): number {
  return afterWord(seed, value) >>> 0;
}

function afterByte(crc: number, byte: number): number {
  return (crc >>> 8) ^ (TABLE[(crc ^ byte) & 0xff] as number);
}

function afterWord(crc: number, word: number): number {
  const mixed = crc ^ word;
  const low = (FOURTH[mixed & 0xff] as number) ^ (THIRD[(mixed >>> 8) & 0xff] as number);
  return low ^ (SECOND[(mixed >>> 16) & 0xff] as number) ^ (TABLE[mixed >>> 24] as number);
}
