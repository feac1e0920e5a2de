/** Runs passes and commands of an operator, one at a time. */
interface Turns {
  /** After all that came before. */
  exclusive<T>(work: () => Promise<T>): Promise<T>;
  /** A command may take longer than a pass: while {@link busy}, passes do not wait for their turn. */
  order<T>(work: () => Promise<T>): Promise<T>;
  /** An order is carried out, or waits for a pass to end. */
  busy(): boolean;
}

/** @param ended called after each order */
export function createTurns(ended: () => void = () => {}): Turns {
  let last: Promise<unknown> = Promise.resolve();
  let orders = 0;
  function exclusive<T>(work: () => Promise<T>): Promise<T> {
    const mine = last.then(work);
    last = mine.catch(() => {});
    return mine;
  }
  return {
    exclusive,
    busy: () => orders > 0,
    async order(work) {
      orders += 1;
      try {
        return await exclusive(work);
      } finally {
        orders -= 1;
        ended();
      }
    },
  };
}
