/** The people of a class list. Pure. */
import { readPublicKey } from '../../../../settings/ssh-keys.ts';
import { ACCOUNT_NAME } from '../../../base/config/users.ts';
import { type Row, type Sheet, sheetsIn } from './sheet.ts';

export interface Person {
  readonly line: number;
  /** Of the account; whether it is a valid one is not checked here. */
  readonly name: string;
  readonly fullName: string;
  readonly email: string;
  readonly groups: readonly string[];
  readonly keys: readonly string[];
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
}

export interface Mistake {
  readonly line: number;
  readonly text: string;
}

export interface ClassList {
  readonly delimiter: string;
  /** Headers of the columns that mean nothing to us. */
  readonly ignored: readonly string[];
  readonly people: readonly Person[];
  readonly mistakes: readonly Mistake[];
}

/** Headers in lower case, with letters only. Of two in one list the earlier one counts. */
const HEADERS = {
  login:
    'username login loginname loginid sisloginid account accountname netid user benutzername anmeldename',
  email: 'email emailaddress mail mailaddress emailadresse',
  name: 'fullname studentname name student',
  first: 'firstname givenname first vorname prenom',
  last: 'lastname surname familyname last nachname nom',
  groups: 'groups group gruppen gruppe',
  key: 'sshkey sshpublickey publickey',
  uid: 'uidnumber uid',
  gid: 'gidnumber gid',
} as const;
type Field = keyof typeof HEADERS;
type Columns = Partial<Record<Field, number>>;

/** How far down the header may be, below titles. */
const TITLE_ROWS = 50;

/** @returns undefined when no column says who the people are */
export function classListIn(text: string): ClassList | undefined {
  const sheets = sheetsIn(text);
  const [table] = sheets.flatMap(tablesIn).sort((one, other) => other.score - one.score);
  if (table !== undefined) return listOf(table);
  const isBare =
    sheets.length > 0 && sheets.every(({ rows }) => rows.every(({ cells }) => cells.length === 1));
  const rows = sheets[0]?.rows ?? [];
  // With a capital letter, the first line may be a header that we do not know.
  const areLogins =
    rows.length > 0 &&
    rows.every(({ cells: [cell = ''] }) => ACCOUNT_NAME.test(cell.includes('@') ? loginIn(cell) : cell));
  return isBare && areLogins
    ? listOf({ delimiter: ',', header: [], columns: { login: 0 }, rows })
    : undefined;
}

interface Table extends Sheet {
  readonly header: readonly string[];
  readonly columns: Columns;
}

/** Each row that could be the header: a title may have the word `Name` too. */
function tablesIn({ delimiter, rows }: Sheet): (Table & { readonly score: number })[] {
  return rows.slice(0, TITLE_ROWS).flatMap(({ cells: header }, at) => {
    const below = rows.slice(at + 1);
    const columns = columnsOf(header, below);
    const { login, email, name, last } = columns;
    if ((login ?? email ?? name ?? last) === undefined) return [];
    const fits = below.every(({ cells }) => cells.slice(header.length).join('') === '');
    const score = Object.keys(columns).length + Number((login ?? email) !== undefined) + Number(fits) / 2;
    return [{ delimiter, header, columns, rows: below, score }];
  });
}

function columnsOf(header: readonly string[], rows: readonly Row[]): Columns {
  const words = header.map((cell) => inAscii(cell).replace(/[^a-z0-9]/g, ''));
  const columns: Columns = {};
  for (const [field, known] of Object.entries(HEADERS) as [Field, string][]) {
    const word = known.split(' ').find((one) => words.includes(one));
    if (word !== undefined) columns[field] = words.indexOf(word);
  }
  const hasLogins = (at: number) => rows.every(({ cells }) => ACCOUNT_NAME.test(cells[at] ?? ''));
  const { uid, name, ...others } = columns;
  // A directory calls the login `uid`; and beside a first name, `Name` is the last one.
  if (uid !== undefined && hasLogins(uid))
    return { login: uid, ...others, ...(name === undefined ? {} : { name }) };
  if (name === undefined) return columns;
  const { name: _, ...rest } = columns;
  if (columns.first !== undefined) return { last: name, ...rest };
  return columns.login === undefined && hasLogins(name) ? { ...rest, login: name } : columns;
}

function listOf({ delimiter, header, columns, rows }: Table): ClassList {
  const people = new Map<string, Person>();
  const mistakes: Mistake[] = [];
  // A printed list repeats its header on each page.
  for (const row of rows.filter(({ cells }) => cells.join() !== header.join())) {
    const person = personIn(row, columns);
    const same = typeof person === 'string' ? undefined : people.get(person.name);
    if (typeof person === 'string') mistakes.push({ line: row.line, text: person });
    else if (same === undefined) people.set(person.name, person);
    else if (isSamePerson(same, person))
      people.set(same.name, { ...same, groups: [...new Set([...same.groups, ...person.groups])] });
    else mistakes.push({ line: row.line, text: `${person.name} is the account of line ${same.line} too` });
  }
  const used = Object.values(columns);
  const ignored = header.filter((cell, at) => cell !== '' && !used.includes(at));
  return { delimiter, ignored, people: [...people.values()], mistakes };

  /** Two students may have one name: only a login or an address tells. */
  function isSamePerson(one: Person, other: Person): boolean {
    const without = (person: Person) => JSON.stringify({ ...person, line: 0, groups: [] }).toLowerCase();
    return (columns.login !== undefined || one.email !== '') && without(one) === without(other);
  }
}

/** @returns a text for a row that names no account */
function personIn({ line, cells }: Row, columns: Columns): Person | string {
  const cell = (field: Field) => cells[columns[field] ?? -1] ?? '';
  const fullName = [cell('first'), cell('last')].filter(Boolean).join(' ') || cell('name');
  const email = cell('email');
  const spoken = fullName.replace(/^([^,]+), *([^,]+)$/, '$2 $1');
  const address = /([^\s<:]+)@/.exec(email)?.[1];
  const name = columns.login === undefined ? nameFrom(address ?? spoken, '.') : loginIn(cell('login'));
  if (name === '') return 'no login: enter one in a column "login", or remove the row';
  const wrongId = (['uid', 'gid'] as const).find((field) => !/^\d{0,15}$/.test(cell(field)));
  if (wrongId !== undefined) return `invalid ${wrongId}: ${JSON.stringify(cell(wrongId).slice(0, 80))}`;
  const key = cell('key') === '' ? undefined : readPublicKey(cell('key'));
  if (key !== undefined && !('key' in key)) return 'invalid SSH key: expected the line of a .pub file';
  const groups = cell('groups')
    .split(/[,;]/)
    .map((group) => nameFrom(group, '-').replace(/^\d/, 'group-$&'));
  return {
    ...{ line, name, fullName, email, keys: key === undefined ? [] : [key.key] },
    groups: [...new Set(groups.filter(Boolean))],
    ...(cell('uid') === '' ? {} : { uid: Number(cell('uid')) }),
    ...(cell('gid') === '' ? {} : { gid: Number(cell('gid')) }),
  };
}

function loginIn(cell: string): string {
  return cell.toLowerCase().replace(/@.*/, '');
}

/** `Zoë O'Neil` becomes `zoe.oneil`. */
function nameFrom(words: string, between: string): string {
  const parts = inAscii(words)
    .split(' ')
    .map((word) => word.replace(/[^a-z0-9._-]/g, '').replace(/^[.-]+|\.+$/g, ''));
  return parts.filter(Boolean).join(between).slice(0, 31).replace(/\.+$/, '');
}

/** Letters that are no other letter with an accent. */
const LETTERS: Readonly<Record<string, string>> = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
};

function inAscii(text: string): string {
  return text
    .toLowerCase()
    .normalize('NFKD')
    .replace(/[^ -~]/gu, (letter) => LETTERS[letter] ?? '');
}
