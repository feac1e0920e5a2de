import { parentPort, Worker } from 'node:worker_threads';
import { NODE_FLAGS } from '../../bin/installation.mjs';

/** A thread that answers questions, in their order. */
interface Thread<Question, Answer> {
  /** @throws what the thread has failed with, also when it failed at an earlier question */
  ask(question: Question): Promise<Answer>;
  /**
   * Resolves when it has answered all questions and has exited. Never rejects. It is not terminated: Node
   * 26.12 may abort the whole process when a thread is stopped during its work.
   */
  end(): Promise<void>;
}

/** The message that follows the last question. */
const END = null;

/** @param module calls {@link answerQuestions} */
export function startThread<Question extends object, Answer>(module: URL): Thread<Question, Answer> {
  const worker = new Worker(module, { execArgv: NODE_FLAGS });
  const waiting: PromiseWithResolvers<Answer>[] = [];
  const ended = Promise.withResolvers<void>();
  let failed: Error | undefined;
  const fail = (cause: Error) => {
    failed ??= cause;
    for (const { reject } of waiting.splice(0)) reject(failed);
  };
  worker.on('message', (answer: Answer) => waiting.shift()?.resolve(answer));
  worker.on('error', fail);
  worker.on('messageerror', fail);
  worker.on('exit', () => {
    fail(new Error('the thread has ended'));
    ended.resolve();
  });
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
    end() {
      worker.postMessage(END);
      return ended.promise;
    },
  };
}

/** The other side of {@link startThread}. What `answer` throws ends the thread. */
export function answerQuestions<Question extends object, Answer>(
  answer: (question: Question) => Answer,
): void {
  parentPort?.on('message', (question: Question | typeof END) => {
    if (question === END) parentPort?.close();
    else parentPort?.postMessage(answer(question));
  });
}
