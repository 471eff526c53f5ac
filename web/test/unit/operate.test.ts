// Promise audits-are-scoped.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { forecast } from '../../src/model/forecast.ts';
import { statesOf } from '../../src/model/workers.ts';

test('the storage forecast matches the figures of the CLI’s test', () => {
  const year = String(365 * 86_400);
  const shard = { replicas: 3, entries: '1000', bytes: '1000000000', recentEntries: '1000', recentSeconds: year };
  const plan = { years: 2, price: 0.5, indexes: 2, backups: 10, stores: 2 };
  const parts = forecast([shard], { bytes: '5000000000', recentBytes: '1000000000' }, plan);
  const after = parts.map(({ name, bytesAfter }) => `${name} ${Math.round(bytesAfter)}`);
  assert.deepEqual(after, [
    'record 9000000000',
    'search 648000',
    'files 7000000000',
    'backups 37000000000',
    'all 53000648000',
  ]);
  assert.equal(parts[2]?.cost, 72);
  assert.equal(forecast([shard], undefined, plan).at(-1)?.bytesAfter, 39_000_648_000);
  assert.match(readFileSync('../cli/src/client/forecast.rs', 'utf8'), /const INDEX_BYTES: f64 = 108\.0;/);
});

test('with an archive, the stores grow instead of the disks, as in the CLI’s test', () => {
  const year = { replicas: 3, recentEntries: '1000', recentSeconds: String(365 * 86_400) };
  const archive = { entries: '9000', pages: '50', liveBytes: '2250000', storedBytes: '3000000' };
  const shards = [
    { ...year, entries: '10000', bytes: '450000', archive },
    { ...year, entries: '1000', bytes: '400000' },
  ];
  const parts = forecast(shards, undefined, { years: 1, price: 0, indexes: 0, backups: 10, stores: 2 });
  const growth = parts.map(({ name, yearBytes }) => `${name} ${Math.round(yearBytes)}`);
  assert.deepEqual(growth, ['record 1230000', 'search 0', 'archive 500000', 'backups 4100000', 'all 5830000']);
  assert.match(readFileSync('../cli/src/client/forecast.rs', 'utf8'), /const ARCHIVED_BYTES: f64 = 10\.0;/);
});

test('a scanner counts as stalled after minutes, and a backup after an hour', () => {
  const stateAfter = (name: string, seconds: number) => statesOf([{ name, stillSeconds: String(seconds) }], 0)[0];
  assert.equal(stateAfter('scan', 5)?.stalledSince, undefined);
  assert.equal(stateAfter('scan', 300)?.stalledSince, -300_000);
  assert.equal(stateAfter('backup-offsite', 300)?.stalledSince, undefined);
  const stopped = stateAfter('backup-offsite', 4000);
  assert.deepEqual([stopped?.kind, stopped?.stalledSince], ['backup', -4_000_000]);
});
