import { files } from '../../base/host.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';

/** Service addresses on the mesh's interface; by the mesh. Each of them may be called again. */
export interface ServiceAddresses {
  /** Assign until then (ms since boot), or extend; it expires even without this process. */
  hold(ip: string, untilMs: number): Promise<void>;
  release(ip: string): Promise<void>;
  listHeld(): Promise<readonly string[]>;
}

interface RoleLeaseDeps {
  readonly file: string;
  /** Without a reader the file is not written. */
  readonly isRead: boolean;
  readonly address: string | undefined;
  readonly addresses: ServiceAddresses;
  /** Nobody waits for what failed. @param expected codes of errors that are no fault of the program */
  readonly failed: (error: unknown, ...expected: readonly string[]) => void;
}

/** Until when a role is ours: its programs read it in a file, and the kernel keeps its address as long. */
interface RoleLease {
  readonly fence: string;
  /** The programs may read it from now on. */
  begin(fence: string): Promise<void>;
  holdAddress(): Promise<void>;
  releaseAddress(): Promise<void>;
  /** After each counted beat. */
  extend(fence: string, endsMs: number): void;
  /** Neither the file nor the address is extended to an end that was promised before. */
  end(): void;
  removeFile(): Promise<void>;
}

export function createRoleLease({ file, isRead, address, addresses, failed }: RoleLeaseDeps): RoleLease {
  let [fence, endsMs] = ['0', 0];
  let hasAddress = false;
  const writing = createTurns();

  /** One write at a time, of what is newest by then. */
  const write = () =>
    writing
      .exclusive(async () => {
        // An orderly stop has the rest of the lease.
        if (isRead && endsMs > 0)
          await files.writeVolatile(file, `${JSON.stringify({ fence, endsMs })}\n`, 0o644);
      })
      // Before the start there is no folder and no reader.
      .catch((error) => failed(error, 'file.'));

  return {
    get fence() {
      return fence;
    },
    begin(next) {
      fence = next;
      return write();
    },
    async holdAddress() {
      hasAddress = true;
      if (address !== undefined) await addresses.hold(address, endsMs);
    },
    async releaseAddress() {
      if (address !== undefined) await addresses.release(address);
    },
    extend(next, untilMs) {
      [fence, endsMs] = [next, untilMs];
      void write();
      // The kernel takes it away in time; the next beat asks again.
      if (!hasAddress || address === undefined) return;
      addresses.hold(address, endsMs).catch((error) => failed(error, 'mesh.', 'program.timeout'));
    },
    end() {
      [endsMs, hasAddress] = [0, false];
    },
    removeFile: () => writing.exclusive(() => files.remove(file)),
  };
}
