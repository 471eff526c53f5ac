// Tests the client. `npm test` runs everything, `npm test lint` the static checks, `npm test unit` one folder, and
// `npm test browser passkey` the tests with that word in their name. ONLY_TEST selects one test by its full name.
// SKIP_TESTS leaves out the tests and groups with those words in their name.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from 'node:test';
import { inspect } from 'node:util';
import { brotliCompressSync } from 'node:zlib';
import { build } from 'vite';
import { begin, end, ended, finished, started } from './report.mjs';

const OUT_DIR = 'node_modules/.tests';
const MAX_FIRST_VISIT_BYTES = 100_000;
/** The size of each response's headers in bytes, as a router sends them over HTTP/1.1. */
const HEADER_BYTES = 750;
/** `build.rs` does not compress smaller files. */
const MIN_COMPRESSED_BYTES = 600;
const [, , selection = '', word] = process.argv;
const pattern = process.env.ONLY_TEST ? `^${process.env.ONLY_TEST.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')}$` : word;
begin();

/** Runs a static check, which returns an error message, or an empty string on success. */
async function runCheck(name, check) {
  if (selection !== 'lint' && !name.includes(selection)) return;
  started(name);
  const problem = await check();
  finished(name, problem ? 'failed' : 'ok', problem);
}

const command = (program, ...options) => {
  const { status, stdout, stderr } = spawnSync(program, options, { encoding: 'utf8' });
  return status === 0 ? '' : stdout + stderr;
};

/** Returns the contents of a folder's files by path. */
const contents = folder =>
  new Map(
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter(entry => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map(path => [path.slice(folder.length), readFileSync(path, 'base64')]),
  );

/** Returns a file's size on the wire. Node's Brotli encoder and that of `build.rs` differ by less than 0.1%. */
const servedBytes = path => {
  const bytes = readFileSync(path);
  return (bytes.length < MIN_COMPRESSED_BYTES ? bytes : brotliCompressSync(bytes)).length;
};

await runCheck('the types check', () => command('npx', 'tsc', '-p', '.'));
await runCheck('the linter and the formatter report no problems', () =>
  command('npx', 'biome', 'check', '--error-on-warnings', '.'),
);
await runCheck('the built files in dist match the source', async () => {
  const freshDir = `${OUT_DIR}/dist`;
  await build({ logLevel: 'error', build: { outDir: freshDir, emptyOutDir: true } });
  const [committed, fresh] = [contents('dist'), contents(freshDir)];
  const differing = [...new Set([...committed.keys(), ...fresh.keys()])].filter(
    name => committed.get(name) !== fresh.get(name),
  );
  return differing.length ? `rebuild with \`make web\`: ${differing.join(', ')} differ` : '';
});

await runCheck('the first visit transfers less than 100 kB', () => {
  // Counts everything that the service worker caches, with the largest language. That is more than any browser loads
  // before it shows the first room. The `writing` chunk loads after sign-in, and is not counted.
  const cached = name => JSON.parse(new RegExp(`${name} = (.*);`).exec(readFileSync('dist/sw.js', 'utf8'))[1]);
  const uncached = ['/sw.js', '/again.js', '/manifest.webmanifest'];
  const bytesWith = words =>
    [...cached('FILES'), ...words, ...uncached].reduce((sum, path) => {
      const file = `dist${path === '/' ? '/index.html' : path}`;
      return sum + HEADER_BYTES + servedBytes(file);
    }, 0);
  const bytes = Math.max(...Object.values(cached('WORDS')).map(bytesWith));
  console.log(`ℹ ${bytes} bytes`);
  return bytes < MAX_FIRST_VISIT_BYTES ? '' : 'load more code lazily: see src/page/more.ts';
});

const tests = readdirSync('test', { recursive: true })
  .map(name => `test/${name}`)
  .filter(name => name.endsWith('.test.ts') && name.includes(selection))
  // These tests need a sample company, which tests/company/check.py creates.
  .filter(name => process.env.COMPANY || !name.startsWith('test/company/'))
  // These tests start nine processes and take minutes.
  .filter(name => selection === 'offices' || !name.startsWith('test/offices/'));
if (tests.length) {
  const input = Object.fromEntries(tests.map(path => [path.slice('test/'.length, -'.ts'.length), path]));
  const output = { entryFileNames: '[name].mjs', chunkFileNames: 'shared/[name]-[hash].mjs' };
  rmSync(`${OUT_DIR}/run`, { recursive: true, force: true });
  await build({
    configFile: false,
    logLevel: 'error',
    build: { ssr: true, outDir: `${OUT_DIR}/run`, rolldownOptions: { input, output } },
  });
  const files = Object.keys(input).map(name => `${OUT_DIR}/run/${name}.mjs`);
  // A browser's child processes still write to its profile shortly after it exits, so all profiles are removed at the
  // end instead of by each test.
  const scratch = mkdtempSync(join(tmpdir(), 'hansard-'));
  process.env.TMPDIR = scratch;
  for await (const { type, data } of run({
    files,
    concurrency: 2,
    testNamePatterns: pattern && [pattern, 'no page reported an error'],
    testSkipPatterns: process.env.SKIP_TESTS,
  })) {
    if (type === 'test:dequeue') started(data.name);
    else if (type === 'test:pass' || type === 'test:fail') reportResult(data);
    // An error that is thrown outside a test arrives as a diagnostic.
    else if (type === 'test:stdout' || type === 'test:stderr' || type === 'test:diagnostic')
      console.log(data.message.trimEnd());
  }
  await rm(scratch, { recursive: true, maxRetries: 5 }).catch(error => console.log(`ℹ ${scratch} is left: ${error}`));
}
end();

function reportResult({ name, skip, details: { type, error, duration_ms } }) {
  // A group only counts as a result if the group itself fails, for example in a hook.
  const isGroup = error ? error.failureType === 'subtestsFailed' : type === 'suite';
  if (isGroup || skip === 'test name does not match pattern') ended(name);
  else if (error) finished(name, 'failed', inspect(error.cause ?? error), duration_ms);
  else if (skip) finished(name, process.env.REQUIRE_BROWSERS ? 'failed' : 'ignored', String(skip));
  else finished(name, 'ok', '', duration_ms);
}
