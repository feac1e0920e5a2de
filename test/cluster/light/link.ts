/** Calls between two processes of the rig, over the channel that `fork` opens. */
import type { Serializable } from 'node:child_process';

interface Port {
  send?(message: Serializable): unknown;
  on(event: 'message', listener: (message: Message) => void): unknown;
}

type Message =
  | { readonly id: number; readonly method: string; readonly argument: unknown }
  | { readonly id: number; readonly result?: unknown; readonly failure?: string };

type Methods<T> = { [Name in keyof T]: (argument: never) => unknown };

/** @throws Error with the stack of the other side */
export type Call<Other extends Methods<Other>> = <Name extends keyof Other & string>(
  method: Name,
  argument: Parameters<Other[Name]>[0],
) => Promise<Awaited<ReturnType<Other[Name]>>>;

export function createLink<Other extends Methods<Other>>(port: Port, own: object): Call<Other> {
  const pending = new Map<number, PromiseWithResolvers<never>>();
  let lastId = 0;
  port.on('message', async (message) => {
    const { id } = message;
    if ('method' in message) {
      try {
        port.send?.({ id, result: await Reflect.get(own, message.method)(message.argument) });
      } catch (error) {
        port.send?.({ id, failure: (error as Error).stack });
      }
      return;
    }
    if (message.failure === undefined) pending.get(id)?.resolve(message.result as never);
    else pending.get(id)?.reject(new Error(message.failure));
    pending.delete(id);
  });
  return (method, argument) => {
    const answer = Promise.withResolvers<never>();
    pending.set(++lastId, answer);
    port.send?.({ id: lastId, method, argument });
    return answer.promise;
  };
}
