import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvOf } from '../../src/model/csv.ts';

test('a CSV file has a UTF-8 BOM and the locale’s separator', () => {
  assert.equal(csvOf([['Jö "J", Jr.', '']], 'en-GB'), '\ufeff"Jö ""J"", Jr.",""\r\n');
  assert.equal(csvOf([['a-b', 'c@d']], 'de-DE'), '\ufeff"a-b";"c@d"\r\n');
});

test('cells that look like formulas are escaped', () => {
  for (const cell of ['=1+1', '+1', '-1', '@SUM(A1)', ' =1'])
    assert.equal(csvOf([[cell]], 'en'), `\ufeff"'${cell}"\r\n`);
  assert.equal(csvOf([['a;=1']], 'en'), `\ufeff"a;'=1"\r\n`);
});
