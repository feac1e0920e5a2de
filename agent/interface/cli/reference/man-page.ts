/** One page for a program and all its commands. It has no date and no version: it is part of images. Source: man(7). Pure. */
import type { CommandEntry } from './command-tree.ts';

export function manPage(program: string, tree: readonly CommandEntry[]): string {
  const [top, ...commands] = tree;
  if (top === undefined) throw new Error('a command tree begins with its program');
  const lines = [
    `.TH ${program.toUpperCase()} 1 "" Cluster-OS "Cluster-OS Manual"`,
    '.nh',
    '.ad l',
    '.SH NAME',
    `${roff(program)} \\- ${roff(top.summary.replace(/^./, (first) => first.toLowerCase()).replace(/\.$/, ''))}`,
    '.SH SYNOPSIS',
    `\\fB${roff(program)}\\fR ${roff(top.usage)}`,
    '.SH OPTIONS',
    ...top.options.flatMap(item),
    '.SH COMMANDS',
    ...commands
      .filter((entry) => entry.commands.length === 0)
      .flatMap((entry) => section(program, entry, top)),
    ...blocksOf(top.epilogue).flatMap(([head = '', ...rest]) =>
      head.endsWith(':')
        ? [
            `.SH ${head === 'Exit codes:' ? 'EXIT STATUS' : roff(head.slice(0, -1).toUpperCase())}`,
            ...verbatim(rest),
          ]
        : paragraph([head, ...rest]),
    ),
  ];
  return `${lines.join('\n')}\n`;
}

/** What the top of the page says is not repeated. */
function section(program: string, entry: CommandEntry, top: CommandEntry): string[] {
  const options = [...entry.options, ...entry.inherited].filter(
    ({ term }) => !top.options.some((option) => option.term === term),
  );
  return [
    `.SS ${roff([program, ...entry.words, entry.usage].join(' '))}`,
    roff(entry.summary),
    ...[...entry.arguments, ...options].flatMap(item),
    ...blocksOf(entry.epilogue.replace(top.epilogue, '')).flatMap(paragraph),
  ];
}

function item({ term, description }: { readonly term: string; readonly description: string }): string[] {
  return ['.TP', `\\fB${roff(term)}\\fR`, roff(description)];
}

function blocksOf(text: string): string[][] {
  return text
    .split(/\n{2,}/)
    .filter((block) => block.trim() !== '')
    .map((block) => block.split('\n'));
}

/** Prose is filled; a block with indented lines keeps them. */
function paragraph(lines: readonly string[]): string[] {
  return ['.PP', ...(lines.some((line) => line.startsWith(' ')) ? verbatim(lines) : lines.map(roff))];
}

function verbatim(lines: readonly string[]): string[] {
  return ['.nf', ...lines.map(roff), '.fi'];
}

/** Hyphens and quotes stay ASCII, so that commands can be pasted. */
function roff(text: string): string {
  const escapes: Readonly<Record<string, string>> = {
    '\\': '\\e',
    '-': '\\-',
    "'": '\\(aq',
    '"': '\\(dq',
    '`': '\\(ga',
    '~': '\\(ti',
    '^': '\\(ha',
  };
  return text
    .replace(/[\\'"`~^-]/g, (character) => escapes[character] ?? character)
    .replace(
      /[^\n -~]/gu,
      (character) => `\\[u${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}]`,
    )
    .replace(/^\./gm, '\\&.');
}
