import * as fs from 'node:fs';
import * as path from 'node:path';

/**
 * Changes in some folders, by inotify(7): one watch for each folder, all through the one file descriptor that Node
 * has. (Node's own recursive watch uses one for each file, and scans all of them repeatedly.)
 */
interface FolderWatch {
  /**
   * Reports changes after this call, until the folder itself is reported as a change in its parent.
   *
   * @returns `old`: they were already, since the folder was made; `none`: the kernel has no watch left
   */
  add(folder: string): 'new' | 'old' | 'none';
  remove(folder: string): void;
  close(): void;
}

/**
 * Half of what the kernel's queue holds unless `fs.inotify.max_queued_events` says otherwise, which the agent's unit may
 * not read. When it is full the kernel drops what comes.
 */
const MANY = 8_192;

/**
 * @param changed a name in a folder was written, made, removed or renamed
 * @param lost there were so many changes at once that some may not have been told. The kernel says so to Node, which
 *   keeps it to itself: but a queue that overflowed is read in one go, and that is seen here.
 */
export function watchFolders(changed: (folder: string, name: string) => void, lost: () => void): FolderWatch {
  const watchers = new Map<string, fs.FSWatcher>();
  let inOneGo = 0;
  const count = () => {
    inOneGo += 1;
    if (inOneGo === 1) {
      setImmediate(() => {
        if (inOneGo >= MANY) lost();
        inOneGo = 0;
      });
    }
  };
  const remove = (folder: string) => {
    watchers.get(folder)?.close();
    watchers.delete(folder);
  };
  return {
    add(folder) {
      if (watchers.has(folder)) return 'old';
      try {
        const gone = () => {
          if (watchers.get(folder) === watcher) watchers.delete(folder);
          changed(path.dirname(folder), path.basename(folder));
          // Only now: a caller that has added the folder again misses nothing, not even what the kernel has queued.
          watcher.close();
        };
        const watcher = fs.watch(folder, { persistent: false }, (event, name) => {
          count();
          changed(folder, name ?? '');
          // Node reports this when the folder itself was removed or renamed, and when its mode or owner changed. Another
          // folder in its place may have the same inode.
          if (event === 'rename' && name === path.basename(folder)) gone();
        });
        watcher.on('error', gone);
        watchers.set(folder, watcher);
        return 'new';
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        // Gone again, which its parent tells; else ENOSPC or EMFILE.
        return code === 'ENOENT' || code === 'ENOTDIR' ? 'new' : 'none';
      }
    },
    remove,
    close() {
      for (const folder of [...watchers.keys()]) remove(folder);
    },
  };
}
