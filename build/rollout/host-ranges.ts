/** Many hosts in few words: `node-[01-20,25]` of SLURM, pdsh and ClusterShell, `node-[01:20]` of Ansible. Pure. */

/** Of an inventory, and of a choice among its machines. */
export const MOST_HOSTS = 4096;
export const TOO_MANY_HOSTS = `too many hosts: expected at most ${MOST_HOSTS} in all`;
/** RFC 1035. */
const LONGEST_HOST = 253;
const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

interface HostList {
  /** Known without expanding; at most {@link MOST_HOSTS}. */
  readonly count: number;
  readonly first: string;
  readonly hosts: () => string[];
}

interface Series {
  readonly count: number;
  readonly at: (index: number) => string;
}

/** The parts of `a,b[1,3] c`: commas and spaces separate them, except in brackets. */
export function listItems(text: string): string[] {
  return text.match(/(?:\[[^[\]]*\]|[^, \t\r\n])+/g) ?? [];
}

/** One item of a list, whose brackets are taken in all combinations; or what was expected instead. */
export function hostList(item: string): HostList | string {
  const factors: Series[][] = [];
  for (const [index, part] of item.split(/\[([^[\]]*)\]/).entries()) {
    const isRange = index % 2 === 1;
    if (!isRange && /[[\]]/.test(part)) return 'expected brackets in pairs, and none inside another';
    const series = isRange
      ? part.split(',').map((it) => seriesOf(it.trim()))
      : [{ count: 1, at: () => part }];
    const mistake = series.find((it) => typeof it === 'string');
    if (mistake !== undefined) return mistake;
    factors.push(series.filter((it) => typeof it !== 'string'));
  }
  const count = factors.reduce(
    (product, series) => product * series.reduce((sum, it) => sum + it.count, 0),
    1,
  );
  if (count > MOST_HOSTS) return TOO_MANY_HOSTS;
  const first = factors.map(([series]) => series?.at(0)).join('');
  if (first.length > LONGEST_HOST) return `expected a host of at most ${LONGEST_HOST} characters`;
  const hosts = () =>
    factors
      .map((series) => series.flatMap((it) => Array.from({ length: it.count }, (_, index) => it.at(index))))
      .reduce((starts, ends) => starts.flatMap((start) => ends.map((end) => `${start}${end}`)), ['']);
  return { count, first, hosts };
}

/** `7`, `08-12`, `1-9/2`, and Ansible's `08:12`, `1:9:2`, `a:f`. The first number gives the width of all. */
function seriesOf(text: string): Series | string {
  const [whole, from = '', to = from, step = '1'] =
    /^(\d+)(?:-(\d+)(?:\/(\d+))?)?$/.exec(text) ??
    /^(\d*):(\d+)(?::(\d+))?$/.exec(text) ??
    /^([a-z])[:-]([a-z])(?::(\d+))?$/i.exec(text) ??
    [];
  if (whole === undefined) return 'expected ranges in brackets, such as [01-04,07], [01:20:2] or [a:f]';
  const isLetter = /\D/.test(to);
  const [first = 0, last = 0] = [from, to].map((it) => (isLetter ? LETTERS.indexOf(it) : Number(it)));
  if (last < first) return 'expected a range that does not end before it starts';
  if (Number(step) === 0) return 'expected a step of 1 or more';
  if (!Number.isSafeInteger(last + Number(step)))
    return last - first < MOST_HOSTS ? 'expected numbers of at most 15 digits' : TOO_MANY_HOSTS;
  const written = (value: number) =>
    isLetter ? LETTERS.charAt(value) : String(value).padStart(from.length, '0');
  return {
    count: Math.floor((last - first) / Number(step)) + 1,
    at: (index) => written(first + index * Number(step)),
  };
}

/** The way back: names that differ in one number become one range, in the order in which they were given. */
export function foldHosts(names: readonly string[]): string {
  const series = new Map<string, { before: string; after: string; width: number; numbers: number[] }>();
  for (const name of names) {
    // Of a host name the number in its first part; of an address its last one.
    const [, before = '', digits = '', after = ''] =
      /^([^.]*?)(\d+)(\D*|[^\d.]*\..*[a-z].*)$/i.exec(name) ?? /^(.*\.)(\d+)()$/.exec(name) ?? [];
    const width = digits.startsWith('0') ? digits.length : 0;
    const key = digits === '' ? name : [before, after, width].join('\0');
    const one = series.get(key) ?? { before: digits === '' ? name : before, after, width, numbers: [] };
    if (digits !== '') one.numbers.push(Number(digits));
    series.set(key, one);
  }
  return [...series.values()]
    .flatMap(({ before, after, width, numbers }) => {
      const written = (number: number) => String(number).padStart(width, '0');
      if (numbers.length === 0) return [before];
      return runsOf(numbers).map(([first, last]) =>
        first === last
          ? `${before}${written(first)}${after}`
          : `${before}[${written(first)}-${written(last)}]${after}`,
      );
    })
    .join(', ');
}

/** Numbers without a gap between them, as first and last. */
function runsOf(numbers: readonly number[]): (readonly [number, number])[] {
  const runs: [number, number][] = [];
  for (const number of [...new Set(numbers)].sort((one, other) => one - other)) {
    const run = runs.at(-1);
    if (run?.[1] === number - 1) run[1] = number;
    else runs.push([number, number]);
  }
  return runs;
}
