import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { FluentBundle, FluentResource } from '@fluent/bundle';

/** The translation folders of the main page and of lazily loaded chunks. */
const FOLDERS = readdirSync('src', { recursive: true, encoding: 'utf8' })
  .map(path => `src/${path}`)
  .filter(path => path.endsWith('/words'));
/** Keys without an English translation, because the server's own messages are in English. */
const SERVER_MESSAGE = /^refused-/;
const filesIn = (folder: string) =>
  readdirSync(folder).map(name => [name, readFileSync(`${folder}/${name}`, 'utf8')] as const);
const keysOf = (text: string): Set<string> =>
  new Set([...text.matchAll(/^([a-z][\w-]*) =/gm)].map(([, key = '']) => key).filter(key => !SERVER_MESSAGE.test(key)));
const english = keysOf(FOLDERS.map(folder => readFileSync(`${folder}/en.ftl`, 'utf8')).join('\n'));

test('every language has the same keys and variables as English', () => {
  for (const folder of FOLDERS) {
    const files = filesIn(folder);
    const expected = [...keysOf(readFileSync(`${folder}/en.ftl`, 'utf8'))].sort();
    for (const [name, text] of files) {
      assert.deepEqual([...keysOf(text)].sort(), expected, `${folder}/${name}`);
      const broken = [...text.matchAll(/\{ \$(\w+)/g)].filter(([, word]) => !files[0]?.[1].includes(`$${word}`));
      assert.deepEqual(broken, [], `${folder}/${name}`);
    }
  }
});

test('the user tutorial names only labels that exist', () => {
  const strings = FOLDERS.map(folder => readFileSync(`${folder}/en.ftl`, 'utf8')).join('\n');
  const page = readFileSync('../docs/use/tutorial.md', 'utf8');
  const labels = [...page.matchAll(/(?<!\*)\*([A-Z][^*]+)\*/g)].map(([, label = '']) => label.replace('\n', ' '));
  const missing = labels.filter(label => !strings.includes(` = ${label}\n`));
  assert.notEqual(labels.length, 0);
  assert.deepEqual(missing, []);
});

test('every translation file parses', () => {
  for (const folder of FOLDERS) {
    for (const [name, text] of filesIn(folder)) {
      const bundle = new FluentBundle('en');
      bundle.addResource(new FluentResource(text));
      const broken = [...keysOf(text)].filter(key => !bundle.getMessage(key)?.value);
      assert.deepEqual(broken, [], `${folder}/${name}`);
    }
  }
});

test('every audit event kind and gap reason has a translation', () => {
  const proto = readFileSync('../proto/proto/hansard/v1/event.proto', 'utf8');
  const gaps = [...proto.matchAll(/^ {2}(GAP_REASON_\w+) = [3-9]/gm)].map(([, reason = '']) => reason);
  const auditEvents =
    'auditor_read export case_saved scope_asked scope_ended hold_placed retention_set erased notice_published';
  const others = 'notice_accepted collection_saved collected act_asked act_confirmed act_refused user_matched';
  assert.ok(gaps.includes('GAP_REASON_LOST'));
  for (const [name, text] of filesIn('src/page/record/words')) {
    const missing = [...gaps, ...`${auditEvents} ${others}`.split(' ')].filter(kind => !text.includes(`[${kind}]`));
    assert.deepEqual(missing, [], name);
  }
});

test('no translation key is missing or unused', () => {
  const source = readdirSync('src/page', { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(`${parentPath}/${name}`, 'utf8'))
    .join('\n');
  const used = [...source.matchAll(/\bt\(\s*'([\w-]+)'/g)].map(([, key = '']) => key);
  assert.deepEqual(
    used.filter(key => !english.has(key)),
    [],
  );
  const unused = [...english].filter(key => !source.includes(`'${key}'`) && !/^(event|theme|profile|tab)-/.test(key));
  assert.deepEqual(unused, []);
});

/** Returns the sources of a module and its transitive static imports, by path. */
function loadedWith(path: string, sources = new Map<string, string>()): Map<string, string> {
  if (sources.has(path)) return sources;
  const source = readFileSync(path, 'utf8');
  sources.set(path, source);
  for (const [, other = ''] of source.matchAll(/^(?:import|export) (?!type )[^;']*'(\.[^']+\.tsx?)';/gm))
    loadedWith(join(dirname(path), other), sources);
  return sources;
}

test('each chunk loads all the translations that it uses', () => {
  const chunks = readdirSync('src/page', { recursive: true, encoding: 'utf8' })
    .map(path => `src/page/${path}`)
    .filter(
      path => /\.tsx?$/.test(path) && /^await (loadTranslations|loadLanguage)\(/m.test(readFileSync(path, 'utf8')),
    );
  assert.ok(chunks.includes('src/page/main.tsx'));
  for (const chunk of chunks) {
    const sources = [...loadedWith(chunk)];
    const files = sources.flatMap(([path, source]) =>
      [...source.matchAll(/'(\.[^']*words)\/\*\.ftl'/g)].map(([, folder = '']) =>
        join(dirname(path), folder, 'en.ftl'),
      ),
    );
    const known = keysOf(files.map(file => readFileSync(file, 'utf8')).join('\n'));
    const used = sources.flatMap(([, source]) =>
      [...source.matchAll(/\bt\(\s*'([\w-]+)'/g)].map(([, key = '']) => key),
    );
    assert.deepEqual(
      used.filter(key => !known.has(key)),
      [],
      chunk,
    );
  }
});

test('no translation key is defined in two chunks', () => {
  const keys = FOLDERS.flatMap(folder => [...keysOf(readFileSync(`${folder}/en.ftl`, 'utf8'))]);
  assert.deepEqual(
    keys.filter((key, index) => keys.indexOf(key) < index),
    [],
  );
});
