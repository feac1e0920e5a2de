import type { files } from '../host.ts';

/** All of the bytes, part after part: a single write may take fewer. @returns how many they are */
export async function writeAt(
  file: files.FileHandle,
  bytes: Uint8Array | readonly Uint8Array[],
  position: number,
): Promise<number> {
  let done = 0;
  for (let left = [bytes].flat(); left.length > 0; ) {
    let { bytesWritten } = await file.writev(left, position + done);
    done += bytesWritten;
    left = left.flatMap((part) => {
      const rest = part.subarray(bytesWritten);
      bytesWritten -= part.length - rest.length;
      return rest.length > 0 ? [rest] : [];
    });
  }
  return done;
}
