import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

/** These are made to be added to anything. */
const UTILITIES = ['quiet', 'fault'];

test('no class is both a thing of its own and a variant of another, as all style sheets share their names', () => {
  const css = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith('.css'))
    .map(name => readFileSync(`src/${name}`, 'utf8'))
    .join('\n');
  const names = (pattern: RegExp): string[] => [...css.matchAll(pattern)].map(([, name = '']) => name);
  const things = names(/^ *\.([\w-]+)(?: \{|,)$/gm).filter(name => !UTILITIES.includes(name));
  const clashes = names(/(?<=\.[a-z][\w-]*)\.([a-z][\w-]*)/g).filter(name => things.includes(name));
  assert.deepEqual(clashes, []);
});
