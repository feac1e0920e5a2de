/** Unlike /dev/stdin, it also works when the input is a socket. */
export function standardInput(): AsyncIterable<Buffer> {
  return process.stdin;
}
