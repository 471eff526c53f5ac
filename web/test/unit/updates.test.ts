import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matches } from '../../src/model/find.ts';
import { isQuiet } from '../../src/model/quiet.ts';
import { merge, type Room, type Update } from '../../src/shared/messages.ts';

const room = (id: string, unread = 0) => ({ id, unread }) as Room;

test('merged updates keep the latest value of each field', () => {
  const update: Update = {};
  merge(update, { rooms: [room('a'), room('b')] });
  merge(update, { rooms: [room('a', 1)], typing: [{ room: 'a', person: 'p' }] });
  merge(update, { gone: ['b'], link: 'offline' });
  merge(update, { link: 'up' });
  assert.deepEqual(update, {
    rooms: [room('a', 1)],
    gone: ['b'],
    typing: [{ room: 'a', person: 'p' }],
    link: 'up',
  });
});

test('a room that reappears in a merged update is no longer gone', () => {
  const update: Update = {};
  merge(update, { gone: ['a'] });
  merge(update, { rooms: [room('a')] });
  assert.deepEqual(update, { gone: [], rooms: [room('a')] });
});

test('quiet hours can span midnight', () => {
  const timeAt = (time: string): Date => new Date(`2026-03-02T${time}:00`);
  assert.ok(isQuiet('19:00', '08:00', timeAt('23:30')));
  assert.ok(isQuiet('19:00', '08:00', timeAt('07:59')));
  assert.ok(!isQuiet('19:00', '08:00', timeAt('08:00')));
  assert.ok(isQuiet('12:00', '13:00', timeAt('12:30')));
  assert.ok(!isQuiet('', '08:00', timeAt('07:00')));
});

test('a name matches a prefix of any of its words', () => {
  assert.ok(matches('Priya Nair', 'na'));
  assert.ok(matches('Priya Nair', 'nair pri'));
  assert.ok(matches('bob@example.com', 'exam'));
  assert.ok(!matches('Priya Nair', 'iya'));
  assert.ok(matches('anybody', ''));
});
