/** What a long piece of work is at: one list of steps, which grows while the work runs. listr2 shows it. */
import { stripVTControlCharacters } from 'node:util';
import {
  createWritable,
  DefaultRenderer,
  Listr,
  ListrLogger,
  type ListrTask,
  PRESET_TIMER,
  ProcessOutput,
} from 'listr2';
import { humanSize } from './definition/size.ts';
import { clock } from './host.ts';

/** What a step is at: words, or how many of all its bytes are done. */
export type Detail = string | { readonly done: number; readonly total: number };

/** Shows what a long piece of work is at. It never decides anything: the work runs the same without it. */
export interface Progress {
  /**
   * Show a step while `work` runs; several may run at once. `report` replaces what is said beside the title; it may
   * be called as often as one likes.
   *
   * @param outcome a few words about the result, said when the step is done
   */
  step<T>(
    title: string,
    work: (report: (detail: Detail) => void) => Promise<T>,
    outcome?: (result: T) => string,
  ): Promise<T>;
}

export const silentProgress: Progress = { step: (_, work) => work(() => {}) };

interface Place {
  /** The list ends when it is aborted. */
  readonly signal: AbortSignal;
  /** Takes lines for a log, unless there is a terminal. */
  readonly stderr: (text: string) => void;
  readonly terminal?: NodeJS.WriteStream;
}

/**
 * Show the steps of `work`: live on a terminal, otherwise as lines.
 *
 * The list ends with the work, or at once when that is to stop: while a list is live, listr2 holds back what others
 * write to the terminal, and the operator must see that the work is stopping.
 */
export async function showSteps<T>(
  work: (progress: Progress) => Promise<T>,
  { signal, stderr, terminal = process.stderr }: Place,
): Promise<T> {
  const over = Promise.withResolvers<undefined>();
  signal.addEventListener('abort', () => over.resolve(undefined), { once: true });
  const { everyMs, shownIn, ...view } =
    terminal.isTTY && terminal.columns > 0 ? liveOn(terminal) : linesTo(stderr);
  const { add, shown } = growingList(over.promise, view);
  const progress: Progress = {
    async step(title, run, outcome) {
      const ended = Promise.withResolvers<string | undefined>();
      let text = title;
      add({
        title,
        task: async (_, row) => {
          const stopShowing = clock.every(everyMs, () => {
            if (text !== (row[shownIn] ?? title)) row[shownIn] = text;
          });
          const result = await Promise.race([ended.promise, over.promise]);
          stopShowing();
          // The row keeps what it was at; the error itself is for whoever called.
          if (result === undefined) throw new Error(text);
          row.title = result;
        },
      });
      try {
        const result = await run((detail) => {
          text = withWords(title, detailText(detail));
        });
        ended.resolve(withWords(title, outcome?.(result)));
        return result;
      } finally {
        ended.resolve(undefined);
      }
    },
  };
  try {
    return await work(progress);
  } finally {
    over.resolve(undefined);
    await shown;
  }
}

/** A row, and the promise of the one after it. */
interface Link {
  readonly row: ListrTask;
  readonly next: Promise<Link>;
}

/** listr2 takes all rows of a list at its start: so the last one, without a title, becomes a list of the next two. */
function growingList(over: Promise<undefined>, view: ConstructorParameters<typeof Listr>[1]) {
  const from = (next: Promise<Link>): ListrTask => ({
    task: async (_, row) => {
      const link = await Promise.race([next, over]);
      return link && row.newListr([link.row, from(link.next)]);
    },
  });
  let last = Promise.withResolvers<Link>();
  const list = new Listr([from(last.promise)], {
    ...view,
    concurrent: true,
    exitOnError: false,
    registerSignalListeners: false,
  });
  return {
    shown: list.run(),
    add(row: ListrTask) {
      const next = Promise.withResolvers<Link>();
      last.resolve({ row, next: next.promise });
      last = next;
    },
  };
}

const TIMER = { ...PRESET_TIMER, field: (ms: number) => `${(ms / 1000).toFixed(1)} s` };

/** listr2 would look at stdout, which has the result of the command and is often a file. */
class LiveRenderer extends DefaultRenderer {
  static override nonTTY = true;
}

function liveOn(terminal: NodeJS.WriteStream) {
  const processOutput = new ProcessOutput(terminal, terminal, { leaveEmptyLine: false });
  const logger = new ListrLogger({ processOutput });
  return {
    everyMs: 100,
    shownIn: 'title' as const,
    renderer: LiveRenderer,
    rendererOptions: { logger, timer: TIMER, formatOutput: 'truncate' as const },
  };
}

function linesTo(write: (text: string) => void) {
  const plain = createWritable((text) => write(stripVTControlCharacters(text))) as NodeJS.WriteStream;
  const logger = new ListrLogger({ useIcons: false, processOutput: new ProcessOutput(plain, plain) });
  return {
    everyMs: 5000,
    shownIn: 'output' as const,
    renderer: 'verbose' as const,
    rendererOptions: { logger, timer: TIMER },
  };
}

function withWords(title: string, words = ''): string {
  return words === '' ? title : `${title}: ${words}`;
}

/** A detail for people: `37 % of 1.2 GiB`. A program's output may hold anything, and a row is one line. */
function detailText(detail: Detail): string {
  if (typeof detail === 'string') return detail.replaceAll(/\p{Cc}+/gu, ' ');
  const { done, total } = detail;
  return `${total > 0 ? Math.floor((done / total) * 100) : 100} % of ${humanSize(total)}`;
}
