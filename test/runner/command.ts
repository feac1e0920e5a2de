/** The words of `npm test` and its siblings. Pure. */
import { KINDS, type Kind } from './collect.ts';
import type { Shard } from './shards.ts';

export interface TestCommand {
  readonly kinds: readonly Kind[];
  readonly files: readonly string[];
  readonly namePatterns: readonly string[];
  /** Depth too: test:all. */
  readonly all: boolean;
  /** Only say what `all` has more. */
  readonly list: boolean;
  /** A file over twice its budget is a failure. */
  readonly budget: boolean;
  /** Write the budget from what is seen. */
  readonly record: boolean;
  /** Only the files that a change since this revision can reach. */
  readonly affected?: string | undefined;
  readonly shard?: Shard | undefined;
}

/** What `npm test` runs; the Packer engine's tests build a whole image by Packer in QEMU, which is depth. */
const USUAL: readonly Kind[] = ['unit', 'cluster', 'integration'];
const FLAGS = ['--all', '--list', '--budget', '--record'] as const;

export const USAGE = `usage: run-tests.mjs [unit|cluster|integration|packer|golden] [FILE.test.ts...]
  --all            also run the additional rounds (npm run test:all)
  --list           list what --all adds, or the files that are chosen, with minutes; run nothing
  --shard N/M      run one of M parts of about equal length
  --affected REV   run what of --all a change since REV can reach (npm run test:affected -- REV)
  --budget         fail if a file takes more than twice its budget (npm run test:budget)
  --record         write test/budget.json from this run
  --name PATTERN   run only tests whose name matches
`;

/** @returns what is wrong, instead of a command */
export function parseCommand(words: readonly string[]): TestCommand | { readonly wrong: string } {
  const files: string[] = [];
  const kinds: Kind[] = [];
  const namePatterns: string[] = [];
  const flags = new Set<string>();
  const part: { affected?: string; shard?: Shard } = {};
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at] ?? '';
    if (word === '--affected') {
      const isNamed = /^[^-]/.test(words[at + 1] ?? '');
      part.affected = isNamed ? words[++at] : 'HEAD';
    } else if (word === '--shard') {
      const [number = 0, of = 0] = /^\d+\/\d+$/.test(words[++at] ?? '')
        ? words[at].split('/').map(Number)
        : [];
      if (number < 1 || number > of) return { wrong: '--shard takes N/M, with N from 1 to M' };
      part.shard = { number, of };
    } else if (word.endsWith('.test.ts')) files.push(word);
    else if (word === 'golden') kinds.push('unit');
    else if ((KINDS as readonly string[]).includes(word)) kinds.push(word as Kind);
    else if (word === '--name' && words[at + 1] !== undefined) namePatterns.push(words[++at] ?? '');
    else if ((FLAGS as readonly string[]).includes(word)) flags.add(word);
    else return { wrong: `unknown test argument "${word}"` };
  }
  try {
    for (const pattern of namePatterns) new RegExp(pattern);
  } catch (error) {
    return { wrong: `--name: ${error.message}` };
  }
  const all = flags.has('--all') || part.affected !== undefined;
  return {
    kinds: kinds.length > 0 ? kinds : all ? KINDS : USUAL,
    ...part,
    ...{ files, namePatterns, all, list: flags.has('--list') },
    ...{ budget: flags.has('--budget'), record: flags.has('--record') },
  };
}
