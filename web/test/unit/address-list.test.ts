import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAddresses } from '../../src/model/address-list.ts';

const EMAIL = 'ann@example.com';

test('a line can have an address, a name with an address, or two columns', () => {
  const names = {
    '': [EMAIL, ` ${EMAIL}, `, `"${EMAIL}"`, `<${EMAIL}>`, `mailto:${EMAIL}`, `"${EMAIL}" <${EMAIL}>`, `\t${EMAIL};;`],
    'Ann Lee': [
      `Ann Lee <${EMAIL}>;`,
      `"Ann Lee <${EMAIL}>"`,
      `Ann Lee,${EMAIL}`,
      `${EMAIL}; Ann Lee`,
      `Ann\u00a0Lee\t\t${EMAIL}`,
      `"Ann Lee","${EMAIL}";`,
      `Ann Lee;<${EMAIL}>`,
      `Ann Lee <${EMAIL}>\tSales`,
    ],
    'Lee, Ann': [
      `Lee, Ann <${EMAIL}>`,
      `"Lee, Ann" <${EMAIL}>`,
      `"Lee, Ann",${EMAIL}`,
      `Lee, Ann;${EMAIL}`,
      `Lee, Ann\t${EMAIL}`,
    ],
    'Ann "Annie" Lee': [`"Ann ""Annie"" Lee",${EMAIL}`, `Ann "Annie" Lee\t${EMAIL}`],
    'Lee; Ann': [`"Lee; Ann",${EMAIL}`, `"Lee; Ann" <${EMAIL}>`],
  };
  for (const [name, lines] of Object.entries(names))
    for (const line of lines)
      assert.deepEqual(parseAddresses(line).invitees, [{ number: 1, name, email: EMAIL }], line);
});

test('addresses keep their case, apostrophes, tags and letters from any script', () => {
  const emails = ["Sean.O'Brien+chat@mail.example.co.uk", 'jürgen@bücher.example'];
  assert.deepEqual(
    parseAddresses(emails.join('\n')).invitees.map(({ email }) => email),
    emails,
  );
});

test('a CSV file may have a byte order mark, a header row, empty rows and any line ending', () => {
  for (const header of ['Name,Email', '"Name";"E-Mail-Adresse"', 'E-mail address\tFull name', 'mail']) {
    assert.deepEqual(parseAddresses(`\ufeff${header}\r\nAnn,${EMAIL}\r\n,\r\n\rbob@example.com\n`), {
      invitees: [
        { number: 2, name: 'Ann', email: EMAIL },
        { number: 5, name: '', email: 'bob@example.com' },
      ],
      bad: [],
      repeats: 0,
    });
  }
});

test('a line that cannot be used is reported with its number and text, even if it is the first', () => {
  const problems = {
    address: [
      'Ann Lee',
      'ann.email.example.com',
      'ann@example',
      'ann@example..com',
      'ann@example,com',
      'ann@@example.com',
      'ann lee@example.com',
      `Ann <${EMAIL}`,
    ],
    several: [`${EMAIL}, bob@example.com`, `${EMAIL} bob@example.com`, `${EMAIL}, Bob <bob@example.com>`],
    columns: [`Ann,Lee,${EMAIL}`, `Ann\tSales\t${EMAIL}`],
    quotes: [`"Ann,${EMAIL}`],
  };
  for (const [problem, lines] of Object.entries(problems))
    for (const text of lines)
      assert.deepEqual(parseAddresses(`\n${text}`), { invitees: [], bad: [{ number: 2, text, problem }], repeats: 0 });
});

test('a repeated address is listed once, whatever its case', () => {
  assert.deepEqual(parseAddresses(`Ann <${EMAIL}>\n${EMAIL.toUpperCase()}`), {
    invitees: [{ number: 1, name: 'Ann', email: EMAIL }],
    bad: [],
    repeats: 1,
  });
});
