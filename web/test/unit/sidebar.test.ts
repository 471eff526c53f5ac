import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addressedCount,
  arrange,
  hasUnread,
  isHighlighted,
  type Layout,
  moveRooms,
  RECENT_DMS,
  unreadCount,
  type View,
} from '../../src/model/sidebar.ts';
import type { Room } from '../../src/shared/messages.ts';

const room = (id: string, overrides: Partial<Room> = {}): Room =>
  ({ id, head: 1, read: 1, unread: 0, mentions: 0, active: 0, ...overrides }) as Room;
const DEFAULT_LAYOUT: Layout = { favourites: [], sections: [], folded: [], unreadFirst: false };
const listed = (rooms: Room[], layout: Partial<Layout>, view: View = {}): string =>
  arrange(rooms, { ...DEFAULT_LAYOUT, ...layout }, view)
    .map(({ id, rooms }) => `${id}(${rooms.map(({ id }) => id)})`)
    .join(' ');

test('each room is in one section, and an archived room is listed only while open', () => {
  const rooms = [
    room('a'),
    room('b'),
    room('c', { peers: [] }),
    room('d', { peer: 'p' }),
    room('e', { archived: true }),
  ];
  const layout = { favourites: ['a'], sections: [{ id: 'own', name: 'Own', rooms: ['a', 'b'] }] };
  assert.equal(listed(rooms, layout), 'favourites(a) direct(c,d) own(b) rooms()');
  assert.equal(
    listed(rooms, moveRooms({ ...DEFAULT_LAYOUT, ...layout }, ['a'], 'rooms'), { openRoom: 'e' }),
    'direct(c,d) own(b) rooms(a,e)',
  );
});

test('DMs and mentions lead the unread section, which excludes muted rooms', () => {
  const rooms = [
    room('a', { marked: 1 }),
    room('b', { unread: 1, mentions: 1 }),
    room('c', { unread: 1, peer: 'p' }),
    room('d', { unread: 9, notify: 'ROOM_NOTIFY_NOTHING' }),
    room('e'),
  ];
  assert.equal(
    listed(rooms, { unreadFirst: true }, { openRoom: 'e', wasUnread: true }),
    'unread-rooms(c,b,a,e) direct() rooms(d)',
  );
  assert.equal(listed(rooms, { unreadFirst: true }, { openRoom: 'b' }), 'unread-rooms(c,a) direct() rooms(b,d,e)');
  assert.equal(listed(rooms, { folded: ['rooms'] }), 'direct(c) rooms(a,b)');
});

test('a long DM list shows only recent and unread DMs', () => {
  const dms = Array.from({ length: RECENT_DMS + 3 }, (_, index) =>
    room(`${index}`, { peer: 'p', active: index, unread: index ? 0 : 1 }),
  );
  assert.equal(listed(dms, {}), 'direct(0,3,4,5,6,7,8,9,10) rooms()');
  assert.deepEqual(
    [false, true].map(allDms => arrange(dms, DEFAULT_LAYOUT, { allDms })[0]?.hidden),
    [2, 0],
  );
});

test('thread replies raise a room’s badge only in a DM or with a mention', () => {
  const count = (overrides: Partial<Room>): number => unreadCount(room('a', { unread: 3, inThreads: 3, ...overrides }));
  assert.deepEqual([{}, { replies: [4] }, { mentions: 1 }, { unread: 5 }, { peers: [] }].map(count), [0, 0, 1, 2, 3]);
});

test('the title counts only DMs, mentions and replies in the user’s threads, each once', () => {
  const count = (overrides: Partial<Room>): number =>
    addressedCount(room('a', { unread: 3, inThreads: 3, replies: [4], ...overrides }));
  assert.deepEqual([{}, { mentions: 1 }, { unread: 5 }, { peers: [] }, { archived: true }].map(count), [1, 2, 1, 3, 0]);
});

test('a muted room is quiet except for mentions, and can still be marked as read', () => {
  const state = (overrides: Partial<Room>): unknown[] => {
    const muted = room('a', { unread: 9, notify: 'ROOM_NOTIFY_NOTHING', ...overrides });
    return [unreadCount(muted), addressedCount(muted), isHighlighted(muted), hasUnread(muted)];
  };
  for (const quiet of [{}, { peer: 'p' }, { read: 0 }]) assert.deepEqual(state(quiet), [0, 0, false, true]);
  assert.deepEqual(state({ mentions: 1 }), [1, 1, true, true]);
  assert.equal(
    listed([room('a', { unread: 9, notify: 'ROOM_NOTIFY_NOTHING' })], { folded: ['rooms'] }),
    'direct() rooms()',
  );
});

test('500 rooms in sections fit into an account’s settings', () => {
  const ids = Array.from({ length: 500 }, (_, index) => `${index}`.padStart(32, '0'));
  const { sections } = moveRooms({ ...DEFAULT_LAYOUT, sections: [{ id: 'own', name: 'Own', rooms: [] }] }, ids, 'own');
  assert.equal(new Set(sections[0]?.rooms).size, 500);
  assert.ok(JSON.stringify(sections).length < 7000);
});
