const SHOWN_MS = 60_000;
const NEWS_BYTES = 2 ** 20;

/**
 * The size of etcd's database as others see it. It grows by a page every few seconds until the first compaction, and each
 * change of the resource runs a dozen controllers: so a small change is shown once a minute.
 */
export function createShownSize(): (bytes: number | undefined, nowMs: number) => number | undefined {
  let shown: { readonly bytes: number; readonly atMs: number } | undefined;
  return (bytes, nowMs) => {
    if (bytes === undefined) shown = undefined;
    else if (
      shown === undefined ||
      nowMs - shown.atMs >= SHOWN_MS ||
      Math.abs(bytes - shown.bytes) >= NEWS_BYTES
    )
      shown = { bytes, atMs: nowMs };
    return shown?.bytes;
  };
}
