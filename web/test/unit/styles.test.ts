import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

/** Utility classes, which may be combined with any other class. */
const UTILITIES = ['quiet', 'fault'];

test('no CSS class is used both as a component and as a modifier', () => {
  const css = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith('.css'))
    .map(name => readFileSync(`src/${name}`, 'utf8'))
    .join('\n');
  const names = (pattern: RegExp): string[] => [...css.matchAll(pattern)].map(([, name = '']) => name);
  const components = names(/^ *\.([\w-]+)(?: \{|,)$/gm).filter(name => !UTILITIES.includes(name));
  const clashes = names(/(?<=\.[a-z][\w-]*)\.([a-z][\w-]*)/g).filter(name => components.includes(name));
  assert.deepEqual(clashes, []);
});
