const SOL_SOCKET = 1;
const SO_PEERCRED = 17;
/** struct ucred of unix(7): pid, uid and gid. */
const CREDENTIAL_BYTES = 12;

/**
 * The uid of the process that connected to a Unix socket, as the kernel saw it. Node has no function for it.
 *
 * @returns undefined when the descriptor is no such connection
 */
export async function peerUser(fd: number): Promise<number | undefined> {
  const ffi = await import('node:ffi');
  using library = ffi.dlopen(null, {
    getsockopt: { arguments: ['i32', 'i32', 'i32', 'buffer', 'buffer'], return: 'i32' },
  });
  const [credential, length] = [Buffer.alloc(CREDENTIAL_BYTES), Buffer.alloc(4)];
  length.writeUInt32LE(CREDENTIAL_BYTES);
  if (library.functions.getsockopt(fd, SOL_SOCKET, SO_PEERCRED, credential, length) !== 0) return undefined;
  const uid = credential.readInt32LE(4);
  return uid === -1 ? undefined : uid >>> 0;
}
