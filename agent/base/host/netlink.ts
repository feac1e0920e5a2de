/**
 * The kernel's notifications of changed interfaces and firewall rules; see netlink(7). Node has no such sockets, so they are
 * opened by its foreign function interface, and SIGIO tells when one can be read. Where that fails, callers poll.
 */
import { closeSync, readSync } from 'node:fs';
import { createInterfaceReader, type InterfaceNews } from './netlink-messages.ts';

export interface KernelWatch {
  /** Report now what has happened so far: a caller can then tell its own changes from later ones. */
  flush(): void;
  close(): void;
}

const [AF_NETLINK, SOCK_RAW, SOCK_CLOEXEC] = [16, 3, 0o2000000];
const [F_SETFL, F_SETOWN, O_NONBLOCK, O_ASYNC] = [4, 8, 0o4000, 0o20000];
/** NETLINK_ROUTE, with RTMGRP_LINK, RTMGRP_IPV4_IFADDR and RTMGRP_IPV6_IFADDR. */
const INTERFACES = { protocol: 0, groups: 0x1 | 0x10 | 0x100 };
/** NETLINK_NETFILTER, with NFNLGRP_NFTABLES. */
const NFTABLES = { protocol: 12, groups: 1 << 6 };
/** More than the kernel puts into one notification. */
const DATAGRAM_BYTES = 16 * 1024;

/** @param call without news when some were lost @returns undefined where the kernel does not tell */
export function watchInterfaces(call: (news?: InterfaceNews) => void): KernelWatch | undefined {
  const read = createInterfaceReader();
  return watch(INTERFACES, (datagram) => {
    if (datagram === undefined) return call();
    for (const news of read(datagram)) call(news);
  });
}

/** Any change of an nftables table. It loads modules of the kernel, unless nft has run before. */
export function watchTable(name: string, call: () => void): KernelWatch | undefined {
  return watch(NFTABLES, (datagram) => {
    if (datagram?.includes(`${name}\0`) !== false) call();
  });
}

const watches = new Set<KernelWatch>();
let buffer: Buffer | undefined;

function watch(source: typeof INTERFACES, take: (datagram?: Buffer) => void): KernelWatch | undefined {
  if (buffer === undefined) {
    // An unhandled SIGIO ends the process: the handler stays until the sockets are closed.
    process.on('SIGIO', () => {
      for (const each of watches) each.flush();
    });
    process.on('exit', () => {
      for (const each of watches) each.close();
    });
  }
  buffer ??= Buffer.alloc(DATAGRAM_BYTES);
  const [fd, into] = [open(source), buffer];
  if (fd === undefined) return undefined;
  const own: KernelWatch = {
    flush() {
      while (watches.has(own)) {
        let length: number | undefined;
        try {
          length = readSync(fd, into);
        } catch (error) {
          // ENOBUFS: the queue has overflowed. EAGAIN: it is empty.
          if ((error as NodeJS.ErrnoException).code !== 'ENOBUFS') return;
        }
        take(length === undefined ? undefined : into.subarray(0, length));
      }
    },
    close() {
      if (watches.delete(own)) closeSync(fd);
    },
  };
  watches.add(own);
  return own;
}

function open({ protocol, groups }: typeof INTERFACES): number | undefined {
  const ffi = process.getBuiltinModule('node:ffi');
  if (ffi === undefined) return undefined;
  using library = ffi.dlopen(null, {
    socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
    bind: { arguments: ['i32', 'buffer', 'u32'], return: 'i32' },
    fcntl: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
  });
  const { socket, bind, fcntl } = library.functions;
  const fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
  if (fd < 0) return undefined;
  // sockaddr_nl, in the byte order of both machines that we serve.
  const address = Buffer.alloc(12);
  address.writeUInt16LE(AF_NETLINK, 0);
  address.writeUInt32LE(groups, 8);
  const isOpen =
    fcntl(fd, F_SETOWN, process.pid) === 0 &&
    fcntl(fd, F_SETFL, O_NONBLOCK | O_ASYNC) === 0 &&
    bind(fd, address, address.length) === 0;
  if (isOpen) return fd;
  closeSync(fd);
  return undefined;
}
