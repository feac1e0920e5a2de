import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { count } from '../../base/plural.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { table } from '../../base/terminal/table.ts';
import { type ClassList, classListIn, type Mistake } from '../../cluster/accounts/class-list/people.ts';
import { type Planned, planImport } from '../../cluster/accounts/class-list/plan.ts';
import { lineOf, textOf } from '../../cluster/accounts/class-list/sheet.ts';
import { systemNames } from '../../cluster/accounts/names.ts';
import type { ImportRequest } from '../../cluster/accounts/requests.ts';
import { importClass, listAccounts } from '../operations/accounts.ts';
import { type Context, call, printResult, type YesOptions } from './context.ts';
import { linkHours } from './user.ts';

interface ImportOptions extends YesOptions {
  readonly group?: string;
  readonly hours?: string;
  readonly newLinks?: boolean;
  readonly dryRun?: boolean;
}

type Wanted = ImportRequest['accounts'][number];

const LARGEST_FILE = 1024 * 1024;
const MOST_PEOPLE = 2_000;
const SHOWN_MISTAKES = 20;
/** Of one request: its links are printed before the next one begins. The agent takes 64 KiB. */
const BATCH = { accounts: 25, bytes: 48 * 1024 };

/** Standard output has only the links; all else goes to standard error. */
export async function userImport(
  context: Context,
  options: ImportOptions,
  [file = '']: readonly string[],
): Promise<void> {
  const hours = linkHours(options.hours ?? '168');
  const list = await readClassList(file);
  const { loginPage, ...known } = await call(context, listAccounts);
  const everyone = options.group?.split(',').filter(Boolean) ?? [];
  const system = await systemNames(context.paths.systemAccounts);
  const { planned, mistakes } = planImport(list.people, everyone, { ...known, system });
  if (list.mistakes.length + mistakes.length > 0) throw wrongRows(file, [...list.mistakes, ...mistakes]);

  const hasLinks = loginPage !== undefined;
  const getsLink = ({ state }: Planned) =>
    hasLinks && (state === 'new' || (state === 'exists' && options.newLinks));
  const created = planned.filter(({ state }) => state === 'new').length;
  const about = [
    `${count(created, 'account')} will be created, and ${count(planned.filter(getsLink).length, 'login link')}.`,
    ...(hasLinks ? [] : ['Links need notebooks, which this node does not expose.']),
    ...(hasLinks && created < planned.length && !options.newLinks
      ? ['For accounts that exist, pass --new-links.']
      : []),
  ].join(' ');
  const plan = planTable(planned, list.ignored);
  if (options.dryRun)
    return printResult(context, options, { accounts: planned.map(shown) }, () => `${plan}\n${about}`);
  if (!options.json) context.print('stderr', `${plan}\n${options.yes ? `${about}\n` : ''}`);
  await confirm(context, options.yes, { about, command: 'the same command with' });

  const people = new Map(planned.map((person) => [person.name, person]));
  const printsLinks = planned.some(getsLink) && !options.json;
  const header = lineOf(['account', 'name', 'email', 'link'], list.delimiter);
  if (printsLinks) context.print('stdout', `${list.needsMark ? '\ufeff' : ''}${header}`);
  const results: object[] = [];
  for (const accounts of batchesOf(planned.map((one) => wantedOf(one, getsLink(one) ? hours : undefined)))) {
    const answer = await call(context, importClass, { accounts });
    if (answer.note !== undefined) context.print('stderr', `${answer.note}\n`);
    for (const { name, id, link } of answer.accounts) {
      const person = people.get(name);
      if (person === undefined) continue;
      results.push({ ...shown(person), id, link });
      const cells = [name, person.fullName, person.email, link ?? ''];
      if (printsLinks && link !== undefined) context.print('stdout', lineOf(cells, list.delimiter));
    }
  }
  if (options.json) printResult(context, options, { accounts: results }, String);
  else context.print('stderr', `created ${count(created, 'account')}\n`);
}

async function readClassList(file: string): Promise<ClassList & { readonly needsMark: boolean }> {
  const refused = (message: string, fix: string) =>
    new AgentError({ code: 'account.list', exit: 'usage', message, fix });
  const found = await files.readLinked(file, LARGEST_FILE);
  if (found === undefined) throw refused(`class list ${file} not found`, 'check the path');
  const read = textOf(found.bytes);
  if (read === undefined) throw refused(`${file} is not a text file`, 'save it as CSV in the spreadsheet');
  const list = classListIn(read.text);
  if (list === undefined) {
    throw refused(
      `${file} has no table of people`,
      'give one column the header "login", "email" or "name", and close every quote',
    );
  }
  const rows = list.people.length + list.mistakes.length;
  if (rows === 0) throw refused(`${file} has nobody below its header`, 'add a row for each person');
  if (rows > MOST_PEOPLE) throw refused(`${file} has ${rows} rows: at most ${MOST_PEOPLE}`, 'split the list');
  return { ...list, needsMark: read.needsMark };
}

function wrongRows(file: string, mistakes: readonly Mistake[]): AgentError {
  const lines = mistakes
    .toSorted((a, b) => a.line - b.line)
    .map(({ line, text }) => `${file}:${line}: ${text}`);
  const more = lines.length > SHOWN_MISTAKES ? [`and ${lines.length - SHOWN_MISTAKES} more`] : [];
  return new AgentError({
    code: 'account.list',
    exit: 'usage',
    message: `${file} has ${count(lines.length, 'mistake')}; no account was created`,
    evidence: [...lines.slice(0, SHOWN_MISTAKES), ...more].join('\n'),
    fix: 'correct these rows; a column "login" sets the names of the accounts',
  });
}

function planTable(planned: readonly Planned[], ignored: readonly string[]): string {
  const [head = '', ...rows] = table(
    ['ACCOUNT', 'STATE', 'UID', 'GROUPS', 'PERSON'],
    planned.map(({ name, state, uid, groups }) => [
      name,
      state,
      uid?.toString(),
      groups.join(',') || undefined,
      '',
    ]),
  );
  // The table has only ASCII, and people's names have more.
  const lines = planned.map(({ fullName, email }, at) =>
    `${rows[at]?.padEnd(head.indexOf('PERSON'))}${(fullName || email).slice(0, 60)}`.trimEnd(),
  );
  const rest = ignored.length > 0 ? [`Ignored columns: ${ignored.join(', ').slice(0, 300)}`] : [];
  return [head, ...lines, ...rest].join('\n');
}

function shown({ name, state, groups, fullName, email, uid, gid }: Planned): object {
  return { name, state, groups, fullName, email, uid, gid };
}

function wantedOf({ name, keys, groups, uid, gid }: Planned, linkHours: number | undefined): Wanted {
  return { name, keys: [...keys], groups: [...groups], uid, gid, linkHours };
}

/** Chosen ids first: the next free id may be one of them. */
function batchesOf(accounts: readonly Wanted[]): Wanted[][] {
  const batches: Wanted[][] = [];
  for (const account of accounts.toSorted(
    (a, b) => Number(a.uid === undefined) - Number(b.uid === undefined),
  )) {
    const last = batches.at(-1) ?? [];
    const fits =
      last.length < BATCH.accounts && Buffer.byteLength(JSON.stringify([...last, account])) <= BATCH.bytes;
    if (last.length > 0 && fits) last.push(account);
    else batches.push([account]);
  }
  return batches;
}
