import { files } from '../host.ts';

/** Bytes read ahead at a time. */
const WINDOW = 4 * 1024 * 1024;
/** From this many bytes on, a read for their own sake costs less than copying them out of the window. */
const LARGE = 1024 * 1024;

/**
 * Many small reads that mostly go forward through a large file: one system call for each few MiB.
 */
export class WindowReader {
  readonly #handle: files.FileHandle;
  #window: Buffer;
  /** A caller has a view of it. */
  #lent = false;
  #start = 0;
  #length = 0;

  /** @param window bytes read ahead; fewer for a reader that skips most of the file */
  constructor(handle: files.FileHandle, window = WINDOW) {
    this.#window = Buffer.allocUnsafe(window);
    this.#handle = handle;
  }

  /** Copy `length` bytes at `position` of the file to `into` at `at`. @throws Error when the file ends early */
  async copy(position: number, length: number, into: Uint8Array, at: number): Promise<void> {
    for (let done = 0; done < length; ) {
      const from = position + done;
      const isOutside = from < this.#start || from >= this.#start + this.#length;
      if (isOutside && length - done >= LARGE) {
        done += await this.#readInto(into, at + done, length - done, from);
        continue;
      }
      if (isOutside) await this.#slide(from);
      const offset = from - this.#start;
      const count = Math.min(length - done, this.#length - offset);
      // `set` copies into shared memory byte by byte, unless both sides are aligned.
      this.#window.copy(into, at + done, offset, offset + count);
      done += count;
    }
  }

  async read(position: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    await this.copy(position, length, bytes, 0);
    return bytes;
  }

  /**
   * Like {@link read}, without a copy, for short-lived bytes: they keep a whole window in memory.
   *
   * @param length at most a window
   */
  async view(position: number, length: number): Promise<Buffer> {
    if (position < this.#start || position + length > this.#start + this.#length) await this.#slide(position);
    const from = position - this.#start;
    if (from + length > this.#length)
      throw new Error(`a file ends early, at byte ${this.#start + this.#length}`);
    this.#lent = true;
    return this.#window.subarray(from, from + length);
  }

  async #slide(position: number): Promise<void> {
    if (this.#lent) this.#window = Buffer.allocUnsafe(this.#window.length);
    this.#lent = false;
    this.#length = await this.#readInto(this.#window, 0, this.#window.length, position);
    this.#start = position;
  }

  /** @returns how many bytes came, at least one */
  async #readInto(into: Uint8Array, at: number, length: number, position: number): Promise<number> {
    const { bytesRead } = await this.#handle.read(into, at, length, position).catch((cause) => {
      // Whoever writes the image would take it for an error of their own file.
      if ((cause as NodeJS.ErrnoException).errno === undefined) throw cause;
      throw files.storageError(
        'file.unreadable',
        'cannot read a part of the image from the cache or the work folder',
        cause,
      );
    });
    if (bytesRead === 0) throw new Error(`a file ends early, at byte ${position}`);
    return bytesRead;
  }
}
