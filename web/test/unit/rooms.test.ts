// Promise erased-is-gone.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Calls } from '../../src/session/calls.ts';
import { Rooms } from '../../src/session/rooms.ts';
import type { Room } from '../../src/shared/messages.ts';

/** Sets up a client with one room, whose newest seq is `server.head`. Callbacks are recorded in `events`. */
function setUp() {
  const server = { room: 'r', name: 'plans', head: 3, messages: 0, postingRestricted: false };
  const events: unknown[][] = [];
  const record =
    (kind: string) =>
    (...args: unknown[]): void => {
      events.push([kind, ...args]);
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
      changed: ({ name }: Room) => events.push(['changed', name]),
      gone: record('gone'),
      received: () => undefined,
      reset: record('reset'),
      settled: () => undefined,
      erased: record('erased'),
    },
  );
  return { server, rooms, events };
}

test('erasures are reported to browser storage, including possible ones while offline', async () => {
  const { server, rooms, events } = setUp();
  await rooms.refresh();
  server.head = 4;
  rooms.onFrame({ event: { room: 'r', seq: '4', kind: 'erased', goneSeqs: ['2'] } });
  assert.deepEqual(events.splice(0), [
    ['changed', 'plans'],
    ['erased', 'r', ['2']],
    ['changed', 'plans'],
  ]);

  // The room is read again, because its name or topic may have been erased.
  await new Promise(resolve => setImmediate(resolve));
  events.length = 0;

  // The session reconnects, and nothing happened in between.
  rooms.pause();
  await rooms.refresh();
  assert.deepEqual(events.splice(0), []);
  // The session reconnects again, and has missed entries.
  server.head = 9;
  rooms.pause();
  await rooms.refresh();
  assert.deepEqual(events, [
    ['changed', 'plans'],
    ['erased', 'r'],
  ]);

  // The session disconnects after the newest entry was counted, but before its event arrived.
  server.head = 10;
  await rooms.refresh();
  rooms.pause();
  events.length = 0;
  await rooms.refresh();
  assert.deepEqual(events, [['erased', 'r']]);
});

test('a message sent right after an invitation counts as unread', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const { server, rooms } = setUp();
  server.messages = 1;
  rooms.onFrame({ readMark: { room: 'r', seq: '1' } });
  await new Promise(setImmediate);
  mock.timers.tick(1000);
  await new Promise(setImmediate);
  assert.equal(rooms.get('r')?.unread, 1);
});

test('a room’s new name is reported as a change', async () => {
  const { server, rooms, events } = setUp();
  await rooms.refresh();
  server.name = 'goals';
  await rooms.refresh();
  assert.deepEqual(events, [
    ['changed', 'plans'],
    ['changed', 'goals'],
  ]);
});

test('posting restrictions and call joins do not count as unread', async () => {
  const { server, rooms } = setUp();
  await rooms.refresh();
  for (const kind of ['posting_restricted', 'posting_opened', 'call_joined']) {
    server.postingRestricted = kind === 'posting_restricted';
    rooms.onFrame({ event: { room: 'r', seq: `${++server.head}`, kind, sender: 'bob' } });
    await new Promise(setImmediate);
    assert.deepEqual([rooms.get('r')?.postingRestricted, rooms.get('r')?.unread], [server.postingRestricted, 0]);
  }
});

test('an unread count from before the latest read mark is ignored', async () => {
  const { server, rooms } = setUp();
  server.messages = 2;
  await rooms.refresh();
  assert.equal(rooms.get('r')?.unread, 2);
  rooms.readUpTo('r', 3);
  await rooms.refresh();
  assert.equal(rooms.get('r')?.unread, 0);
});

test('messages read during a recount stay read', async t => {
  const { server, rooms } = setUp();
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

test('an unreachable room stays listed, and is followed again when it returns', async () => {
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
  const noop = (): void => undefined;
  calls.onStale = noop;
  calls.begin();
  const on = { changed: noop, gone: noop, received: noop, reset: noop, settled: noop, erased: noop };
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

test('a message that arrives before a new conversation is followed is reported', async () => {
  const body = {
    room: { id: 'dm', peer: 'bot', headSeq: '2' },
    events: [
      { seq: '1', kind: 'room_created' },
      { seq: '2', kind: 'message', text: 'the disk is full' },
      { seq: '3', kind: 'message', text: 'the follow delivers this one' },
    ],
  };
  const ignore = (): void => undefined;
  const calls: Calls = new Calls(({ call }) => {
    queueMicrotask(() => calls.onReply({ id: call?.id ?? '', body: body as never }));
    return true;
  }, ignore);
  calls.begin();
  const reported = await new Promise(overtaken => {
    const on = { changed: ignore, gone: ignore, received: ignore, reset: ignore, settled: ignore, erased: ignore };
    const rooms = new Rooms(
      calls,
      () => true,
      () => false,
      { ...on, overtaken },
    );
    rooms.onFrame({ ownChange: { state: 'OWN_STATE_ROOM', room: 'dm' } });
  });
  assert.deepEqual(reported, body.events[1]);
});

test('imported history is not counted as unread, and counts as activity at its original time', async () => {
  const { rooms } = setUp();
  await rooms.refresh();
  const [written, time] = ['2019-03-01T12:00:00Z', '2026-05-01T09:00:00Z'];
  const message = { room: 'r', kind: 'message', sender: 'ann', text: 'x', time };
  rooms.onFrame({ event: { ...message, seq: '4', threadSeq: '2', written, imported: { source: 'slack' } } });
  const state = () => [rooms.get('r')?.head, rooms.get('r')?.unread, rooms.get('r')?.inThreads, rooms.get('r')?.active];
  assert.deepEqual(state(), [4, 0, 0, Date.parse(written)]);
  rooms.onFrame({ event: { ...message, seq: '5' } });
  assert.deepEqual(state(), [5, 1, 0, Date.parse(time)]);
});
