import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effect } from '@preact/signals';
import type { PersonJson } from '../../src/gen/hansard/v1/person_pb.ts';
import { statusAt } from '../../src/model/absence.ts';
import { endAfter } from '../../src/model/status.ts';
import { createProfiles, type Profiles } from '../../src/page/profiles.ts';

interface Read {
  ids: string[];
  answer(name: string): Promise<void>;
}

/** Returns profiles whose reads wait in a list until the test answers them. */
function start(): Profiles & { reads: Read[] } {
  const reads: Read[] = [];
  const getPeople = (ids: string[]): Promise<PersonJson[]> =>
    new Promise(resolve => {
      const answer = (name: string): Promise<void> => {
        resolve(ids.map(id => ({ id, name })));
        return new Promise(done => setImmediate(done));
      };
      reads.push({ ids, answer });
    });
  return { ...createProfiles(getPeople), reads };
}

test('a cached profile is shown at once, and read again on first use', async context => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { cachePeople, personOf, reads } = start();
  cachePeople([{ id: 'ann', name: 'Old' }]);
  assert.equal(personOf('ann').value?.name, 'Old');
  context.mock.timers.tick(5);
  await reads[0]?.answer('New');
  assert.equal(personOf('ann').value?.name, 'New');
  context.mock.timers.tick(5);
  assert.equal(reads.length, 1);
});

test('only stale profiles in use are read again, and a late response does not win', async context => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { personOf, rereadPerson, reads } = start();
  context.after(effect(() => void personOf('shown').value));
  personOf('hidden');
  context.mock.timers.tick(5);
  await reads[0]?.answer('First');
  for (const stale of [undefined, 'shown']) {
    rereadPerson(stale);
    context.mock.timers.tick(5);
  }
  assert.deepEqual(
    reads.map(({ ids }) => ids),
    [['shown', 'hidden'], ['shown'], ['shown']],
  );
  await reads[2]?.answer('Third');
  await reads[1]?.answer('Second');
  assert.equal(personOf('shown').value?.name, 'Third');
});

test('a status disappears at its end without a request', context => {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const { cachePeople, personOf, reads } = start();
  const ann = personOf('ann');
  cachePeople([{ id: 'ann', status: { emoji: '🥪', until: new Date(60_000).toISOString() } }]);
  const shown: (string | undefined)[] = [];
  context.after(effect(() => void shown.push(statusAt(ann.value, Date.now())?.emoji)));
  context.mock.timers.tick(60_000);
  assert.deepEqual(shown, ['🥪', undefined]);
  assert.equal(reads.length, 1);
});

test('a status ends with the local day, or with Sunday', () => {
  const at = (day: number, time: string): number => Date.parse(`2026-03-0${day}T${time}`);
  assert.equal(endAfter('hour', at(4, '10:00')), at(4, '11:00'));
  assert.equal(endAfter('today', at(4, '10:00')), at(4, '23:59:59'));
  for (const day of [2, 8]) assert.equal(endAfter('week', at(day, '10:00')), at(8, '23:59:59'));
  assert.ok(endAfter('today', at(4, '23:59:59')) > at(4, '23:59:59'));
});
