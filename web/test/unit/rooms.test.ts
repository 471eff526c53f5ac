// Promise erased-is-gone.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Calls } from '../../src/session/calls.ts';
import { Rooms } from '../../src/session/rooms.ts';
import type { Room } from '../../src/shared/messages.ts';

/** The rooms of somebody who has one, which stands at `head`; what is told of it is noted. */
function world() {
  const server = { room: 'r', name: 'plans', head: 3, messages: 0, postingRestricted: false };
  const told: unknown[][] = [];
  const note =
    (what: string) =>
    (...said: unknown[]): void => {
      told.push([what, ...said]);
    };
  const calls: Calls = new Calls(
    ({ call }) => {
      const { name, room, head, messages, postingRestricted } = server;
      const body = {
        room: { id: room, name, headSeq: `${head}`, role: 'ROLE_MEMBER', postingRestricted },
        rooms: [{ id: room, name, headSeq: `${head}`, role: 'ROLE_MEMBER', postingRestricted }],
        unread: [{ room, headSeq: `${head}`, messages: `${messages}` }],
      };
      queueMicrotask(() => calls.onReply({ id: call?.id ?? '', body: body as never }));
      return true;
    },
    () => undefined,
  );
  calls.begin();
  const rooms = new Rooms(
    calls,
    () => true,
    () => false,
    {
      changed: ({ name }: Room) => told.push(['changed', name]),
      gone: note('gone'),
      received: () => undefined,
      reset: note('reset'),
      settled: () => undefined,
      erased: note('erased'),
    },
  );
  return { server, rooms, told };
}

test('what is erased is told for the browser’s store, also where it happened unheard', async () => {
  const { server, rooms, told } = world();
  await rooms.refresh();
  server.head = 4;
  rooms.onFrame({ event: { room: 'r', seq: '4', kind: 'erased', goneSeqs: ['2'] } });
  assert.deepEqual(told.splice(0), [
    ['changed', 'plans'],
    ['erased', 'r', ['2']],
    ['changed', 'plans'],
  ]);

  // The room is read again, because its name or topic may have been erased.
  await new Promise(resolve => setImmediate(resolve));
  told.length = 0;

  // The session breaks, and nothing happens.
  rooms.pause();
  await rooms.refresh();
  assert.deepEqual(told.splice(0), []);
  // It breaks again, and something does.
  server.head = 9;
  rooms.pause();
  await rooms.refresh();
  assert.deepEqual(told, [
    ['changed', 'plans'],
    ['erased', 'r'],
  ]);

  // It breaks while the newest is counted and not heard of yet.
  server.head = 10;
  await rooms.refresh();
  rooms.pause();
  told.length = 0;
  await rooms.refresh();
  assert.deepEqual(told, [['erased', 'r']]);
});

test('what was said right after an invitation counts as unread', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const { server, rooms } = world();
  server.messages = 1;
  rooms.onFrame({ readMark: { room: 'r', seq: '1' } });
  await new Promise(setImmediate);
  mock.timers.tick(1000);
  await new Promise(setImmediate);
  assert.equal(rooms.get('r')?.unread, 1);
});

test('a room’s new name is told', async () => {
  const { server, rooms, told } = world();
  await rooms.refresh();
  server.name = 'deeds';
  await rooms.refresh();
  assert.deepEqual(told, [
    ['changed', 'plans'],
    ['changed', 'deeds'],
  ]);
});

test('who may post is kept current, and neither that nor joining a call is unread', async () => {
  const { server, rooms } = world();
  await rooms.refresh();
  for (const kind of ['posting_restricted', 'posting_opened', 'call_joined']) {
    server.postingRestricted = kind === 'posting_restricted';
    rooms.onFrame({ event: { room: 'r', seq: `${++server.head}`, kind, sender: 'bob' } });
    await new Promise(setImmediate);
    assert.deepEqual([rooms.get('r')?.postingRestricted, rooms.get('r')?.unread], [server.postingRestricted, 0]);
  }
});

test('a count that was made before the person has read on is none any more', async () => {
  const { server, rooms } = world();
  server.messages = 2;
  await rooms.refresh();
  assert.equal(rooms.get('r')?.unread, 2);
  rooms.readUpTo('r', 3);
  await rooms.refresh();
  assert.equal(rooms.get('r')?.unread, 0);
});

test('what is read while it is counted, as after a deletion, stays read', async t => {
  const { server, rooms } = world();
  server.messages = 2;
  await rooms.refresh();
  t.mock.timers.enable({ apis: ['setTimeout'] });
  server.head = 4;
  rooms.onFrame({ event: { room: 'r', seq: '4', kind: 'redaction' } });
  rooms.readUpTo('r', 4);
  t.mock.timers.tick(200);
  await new Promise(setImmediate);
  assert.equal(rooms.get('r')?.unread, 0);
});

test('a room that is out of reach stays in the list, and is followed anew when it is back', async () => {
  let listed: object = { rooms: [{ id: 'r', headSeq: '3', asOf: '2026-03-04T14:02:00Z' }] };
  const follows: unknown[] = [];
  const calls: Calls = new Calls(
    ({ call }) => {
      assert.equal(call?.method, 'hansard.v1.MessageService/ReadAsOf');
      queueMicrotask(() => calls.onReply({ id: call?.id ?? '', body: { listRooms: listed, listUnread: {} } as never }));
      return true;
    },
    () => undefined,
  );
  const nothing = (): void => undefined;
  calls.onStale = nothing;
  calls.begin();
  const on = { changed: nothing, gone: nothing, received: nothing, reset: nothing, settled: nothing, erased: nothing };
  const rooms = new Rooms(
    calls,
    ({ follow }) => follows.push(follow) > 0,
    () => false,
    on,
  );
  for (const next of [{ incomplete: true }, { rooms: [{ id: 'r', headSeq: '3' }] }]) {
    await rooms.refresh();
    assert.deepEqual([rooms.get('r')?.asOf, follows], [Date.parse('2026-03-04T14:02:00Z'), []]);
    listed = next;
  }
  await rooms.refresh();
  assert.deepEqual([rooms.get('r')?.asOf, follows], [0, [{ room: 'r', afterSeq: '3' }]]);
});
