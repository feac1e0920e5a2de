import { Worker } from 'node:worker_threads';

/** A thread that answers questions, in their order. */
interface Thread<Question, Answer> {
  /** @throws what the thread has failed with, also when it failed at an earlier question */
  ask(question: Question): Promise<Answer>;
  terminate(): Promise<unknown>;
}

export function startThread<Question, Answer>(module: URL): Thread<Question, Answer> {
  const worker = new Worker(module, { execArgv: [] });
  const waiting: PromiseWithResolvers<Answer>[] = [];
  let failed: Error | undefined;
  const fail = (cause: Error) => {
    failed ??= cause;
    for (const { reject } of waiting.splice(0)) reject(failed);
  };
  worker.on('message', (answer: Answer) => waiting.shift()?.resolve(answer));
  worker.on('error', fail);
  worker.on('messageerror', fail);
  worker.on('exit', () => fail(new Error('the thread has ended')));
  return {
    ask(question) {
      const asked = Promise.withResolvers<Answer>();
      // If several fail together, the first is reported.
      asked.promise.catch(() => {});
      if (failed === undefined) {
        waiting.push(asked);
        worker.postMessage(question);
      } else asked.reject(failed);
      return asked.promise;
    },
    terminate: () => worker.terminate(),
  };
}
