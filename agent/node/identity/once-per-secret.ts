/**
 * A derivation that runs once for each secret: OpenSSL takes up to a millisecond to load a key, and controllers ask in
 * every pass. The result lives no longer than the caller's buffer, and is dropped when its bytes change.
 */
export function oncePerSecret<T>(derive: (secret: Uint8Array) => T): (secret: Uint8Array) => T {
  const known = new WeakMap<Uint8Array, { readonly bytes: Uint8Array; readonly result: T }>();
  return (secret) => {
    const before = known.get(secret);
    if (before !== undefined && Buffer.compare(before.bytes, secret) === 0) return before.result;
    const result = derive(secret);
    known.set(secret, { bytes: new Uint8Array(secret), result });
    return result;
  };
}
