import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SSH_KEY } from '../../../testing/ssh-key.ts';
import { classListIn } from './people.ts';
import { lineOf, textOf } from './sheet.ts';

const names = (text) => classListIn(text)?.people.map(({ name }) => name);
const mistakes = (text) => classListIn(text).mistakes.map(({ line, text }) => `${line}: ${text}`);

test('a list is the same with every delimiter, line break, encoding and title', () => {
  const rows = [
    ['Physics 101'],
    ['Name', 'Winter term'],
    [],
    ['No.', 'FULL NAME', ' E-Mail ', 'userName', ''],
    ['1', '"Müller, Zoë"', 'zm@uni.example', ' Zoe.Mueller ', ''],
    ['', '', '', '', ''],
    ['2', '"Ben ""B;B"" Okoro"', 'bo@uni.example', 'bokoro@uni.example', ''],
  ];
  const encodings = [
    (text) => Buffer.from(text),
    (text) => Buffer.from(`\ufeff${text}`),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
    (text) => Buffer.from(text, 'latin1'),
  ];
  for (const delimiter of [',', ';', '\t'])
    for (const end of ['\n', '\r\n', '\r'])
      for (const encode of encodings) {
        const list = classListIn(textOf(encode(rows.map((row) => row.join(delimiter)).join(end))).text);
        assert.deepEqual([list.delimiter, list.ignored, list.mistakes], [delimiter, ['No.'], []]);
        assert.deepEqual(
          list.people.map(({ line, name, fullName }) => [line, name, fullName]),
          [
            [5, 'zoe.mueller', 'Müller, Zoë'],
            [7, 'bokoro', 'Ben "B;B" Okoro'],
          ],
        );
      }
});

test('the account is named by the login, else by the address, else by the name', () => {
  for (const [text, expected] of [
    ['name,email\nanna,a.m@uni.example', 'anna'],
    ['name,email\nAnna Müller,A.M@uni.example', 'a.m'],
    ['email\nAnna Müller <am@uni.example>', 'am'],
    ['Name\n"O\'Neil, Zoë"', 'zoe.oneil'],
    ['Name;Matrikel\nGroß, Jörg;0042', 'jorg.gross'],
    ['sep=;\nName;Vorname\nSørensen;Łucja', 'lucja.sorensen'],
    ['First name,Surname,Email address\nAnna,Lee,', 'anna.lee'],
    ['uid,cn\nalee,Anna Lee', 'alee'],
    ['anna@uni.example\n', 'anna'],
    ['login\n\u200banna\u00a0\nlogin\nANNA', 'anna'],
  ])
    assert.deepEqual(names(text), [expected], text);
});

test('groups, ids and a key are read, and a second row adds groups', () => {
  const text = `login,groups,uid,gid,SSH key\nanna,"Lab A; 2nd year",3417,100,${SSH_KEY}\nanna,tutors,3417,100,${SSH_KEY}`;
  const [{ groups, uid, gid, keys }] = classListIn(text).people;
  assert.deepEqual([groups, uid, gid, keys], [['lab-a', 'group-2nd-year', 'tutors'], 3417, 100, [SSH_KEY]]);
});

test('two people never share an account, and no row is dropped silently', () => {
  assert.deepEqual(mistakes('name\nAnna Lee\nAnna Lee'), ['3: anna.lee is the account of line 2 too']);
  assert.deepEqual(mistakes('email\nal@a.example\nal@b.example'), ['3: al is the account of line 2 too']);
  assert.match(mistakes('name\n李明')[0], /^2: no login/);
  assert.match(mistakes('login,name\n,Anna Lee')[0], /^2: no login/);
  assert.match(mistakes('login,uid\nanna,"3,417"\nben,1')[0], /^2: invalid uid/);
  assert.match(mistakes('login,ssh key\nanna,secret')[0], /^2: invalid SSH key/);
});

test('what is no class list is not taken for one', () => {
  assert.equal(textOf(Buffer.from('PK\x03\x04\x14\0\x06\0')), undefined);
  for (const text of [
    '',
    'a,b\n1,2',
    'Teilnehmer\nanna\nben',
    'Dear all,\nhere is the list.',
    'login\n"anna\nben',
  ])
    assert.equal(classListIn(text), undefined, text);
});

test('no cell of the output is a formula', () => {
  assert.equal(
    lineOf(['=1+1', '+1', '-1', '@x', 'a"b', 'a=b'], ';'),
    `"'=1+1";"'+1";"'-1";"'@x";"a""b";"a=b"\r\n`,
  );
  assert.equal(classListIn('login,name\nanna,"\t=1\n\x1b[2J"').people[0].fullName, '=1 [2J');
});
