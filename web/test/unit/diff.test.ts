import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diffLines } from '../../src/model/diff.ts';

const marks = { old: '-', new: '+', both: ' ' };
const diff = (before: string, after: string) =>
  diffLines(before.replaceAll(' ', '\n'), after.replaceAll(' ', '\n'))
    .map(line => `${marks[line.in]}${line.text}${line.number}`)
    .join('|');

test('a diff marks unchanged, added and removed lines', () => {
  assert.equal(diff('a b c d e', 'a x c e f'), ' a1|-b2|+x2| c3|-d4| e4|+f5');
  assert.equal(diff('a', 'a'), ' a1');
  assert.equal(diff('a b a b', 'a b'), ' a1| b2|-a3|-b4');
  assert.equal(diff('', 'a b'), '+a1|+b2');
});
