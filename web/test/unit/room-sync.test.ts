// Promise counts-are-right.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConnectRequestJson } from '../../src/gen/hansard/v1/session_pb.ts';
import { Calls } from '../../src/session/calls.ts';
import { changedLists, emptyLists, forgetChanged } from '../../src/session/lists.ts';
import { Rooms } from '../../src/session/rooms.ts';

const ROOM = { id: 'r', headSeq: '3', role: 'ROLE_MEMBER' };
const SYNCED = { id: 'r', room: ROOM, unread: { room: 'r', headSeq: '3' }, version: '7' };

/** Returns a client that has synced one room. The test responds to each further call. */
async function synced() {
  const pending: ConnectRequestJson['call'][] = [];
  const follows: unknown[] = [];
  const overtaken: unknown[] = [];
  const ignore = (): void => undefined;
  const calls = new Calls(({ call }) => pending.push(call) > 0, ignore);
  const on = { changed: ignore, gone: ignore, received: ignore, reset: ignore, settled: ignore, erased: ignore };
  const rooms = new Rooms(
    calls,
    ({ follow }) => follows.push(follow?.skipJoins ? `${follow.afterSeq} without joins` : follow?.afterSeq) > 0,
    () => false,
    { ...on, overtaken: message => overtaken.push(message) },
  );
  /** Responds to the newest call, and returns that call's `known` field. */
  const respond = async (body: object): Promise<unknown> => {
    const call = pending.pop();
    assert.ok(call);
    calls.onReply({ id: call.id ?? '', body: body as never });
    await new Promise(setImmediate);
    return (call.body as { known?: string[] }).known;
  };
  calls.begin();
  rooms.canSync = true;
  void rooms.refresh();
  await respond({ rooms: [SYNCED] });
  return { rooms, calls, pending, follows, overtaken, respond };
}

test('a reconnect sends the known state, follows unchanged rooms and drops lost ones', async () => {
  const { rooms, follows, respond } = await synced();
  rooms.onFrame({ event: { room: 'r', seq: '4', kind: 'message', sender: 'bob' } });
  rooms.pause();
  void rooms.refresh();
  assert.deepEqual(await respond({}), ['r.4.0.7']);
  assert.deepEqual([rooms.get('r')?.unread, follows, rooms.isStale], [1, ['3', '4'], false]);
  void rooms.refresh();
  await respond({ rooms: [{ id: 'r' }] });
  assert.deepEqual(rooms.list(), []);
});

test('only the lists that changed are read again', async () => {
  const { rooms, respond } = await synced();
  const known = {};
  const sync = async (...changed: object[]): Promise<string[]> => {
    void rooms.refresh();
    await respond({ rooms: changed });
    return Object.keys(changedLists(known, rooms.listVersions));
  };
  assert.equal((await sync()).length, 4);
  assert.deepEqual(await sync(SYNCED), []);
  assert.deepEqual(await sync({ ...SYNCED, listVersions: ['0', '5', '0'] }), ['scheduledChanged']);
  assert.deepEqual(await sync(), []);
  const left = { id: 'left', listVersions: ['9', '0', '0'] };
  assert.deepEqual([await sync(left), await sync(left), await sync()], [['savedChanged'], [], ['savedChanged']]);
  const drafted = { id: 'left', listVersions: ['0', '0', '0', '4'] };
  assert.deepEqual([await sync(drafted), await sync()], [['draftsChanged'], ['draftsChanged']]);
  forgetChanged(known, { unacknowledgedChanged: true });
  assert.deepEqual(await sync(), ['unacknowledgedChanged']);
  assert.equal(Object.keys(changedLists(known)).length, 4, 'after a failed sync, or with an old server');
});

test('the first sync reports only the lists that have items, or that changed while it ran', () => {
  const changed = (known = emptyLists(), ...rooms: string[][]): string[] => Object.keys(changedLists(known, rooms));
  assert.deepEqual(changed(), ['draftsChanged']);
  assert.deepEqual(changed(emptyLists(), ['0', '0', '8']), ['unacknowledgedChanged', 'draftsChanged']);
  const overtaken = emptyLists();
  forgetChanged(overtaken, { savedChanged: true });
  assert.deepEqual(changed(overtaken), ['savedChanged', 'draftsChanged']);
  assert.equal(Object.keys(changedLists(emptyLists())).length, 4, 'after a failed sync, or with an old server');
});

test('a resync during a sync causes one more sync', async () => {
  const { rooms, pending, respond } = await synced();
  for (let count = 0; count < 3; count++) void rooms.refresh();
  await respond({});
  await respond({});
  assert.deepEqual(pending, []);
});

test('a slow sync does not undo a pushed change', async () => {
  const { rooms, respond } = await synced();
  void rooms.refresh();
  rooms.onFrame({ ownChange: { state: 'OWN_STATE_ROOM', room: 'r' } });
  await respond({ room: { ...ROOM, hidden: true } });
  await respond({ rooms: [SYNCED] });
  assert.deepEqual(rooms.list(), []);
});

test('a failed follow, a failed sync and an unreachable room are retried', async () => {
  const { rooms, calls, pending, follows, respond } = await synced();
  rooms.onFrame({ refusal: { room: 'r', status: { code: 8 } } });
  assert.ok(rooms.isStale);
  const failing = rooms.refresh();
  calls.onReply({ id: pending.pop()?.id ?? '', status: { code: 12 } });
  await assert.rejects(failing);
  assert.ok(rooms.isStale);
  void rooms.refresh();
  await respond({});
  assert.deepEqual([follows, rooms.isStale], [['3', '3'], false]);
  void rooms.refresh();
  await respond({ incomplete: true });
  assert.deepEqual(await respond({ incomplete: true }), []);
  assert.deepEqual([rooms.get('r')?.asOf, rooms.isStale], [-1, true]);
});

test('a direct message that the policy has ended stays listed without retries', async () => {
  const { rooms, pending, respond } = await synced();
  const ended = { unfollowed: { room: 'r', status: { code: 7 } } };
  rooms.onFrame(ended);
  await respond({ room: { id: 'r', peer: 'bob', closed: true } });
  rooms.onFrame(ended);
  assert.deepEqual([rooms.get('r')?.closed, rooms.isStale, pending], [true, false, []]);
});

test('a large room is followed without its joins, if the server can skip them', async () => {
  const { rooms, follows, respond } = await synced();
  for (const [members, canSkipJoins] of [
    [500, true],
    [501, false],
    [501, true],
  ] as const) {
    rooms.canSkipJoins = canSkipJoins;
    rooms.pause();
    void rooms.refresh();
    await respond({ rooms: [{ ...SYNCED, room: { ...ROOM, members } }] });
  }
  assert.deepEqual(follows, ['3', '3', '3', '3 without joins']);
});

test('a reconnect reports one missed message per room, and makes no call for messages that cannot notify', async () => {
  const { rooms, pending, respond, overtaken } = await synced();
  const reconnect = (headSeq: string, counts: object, room = {}): Promise<unknown> => {
    rooms.pause();
    void rooms.refresh();
    return respond({ rooms: [{ ...SYNCED, room: { ...ROOM, ...room }, unread: { room: 'r', headSeq, ...counts } }] });
  };
  await reconnect('4', { messages: '1' });
  await reconnect('5', { messages: '2', mentions: '1' }, { notify: 'ROOM_NOTIFY_NOTHING' });
  assert.deepEqual(pending, []);
  const notifications = [{ room: 'r', event: { seq: '7' } }];
  await reconnect('7', { messages: '4', mentions: '3' });
  await respond({ notifications });
  await reconnect('7', { messages: '4', mentions: '3' });
  assert.deepEqual(pending, []);
  await reconnect('8', { messages: '5', mentions: '3' });
  await respond({ notifications });
  assert.deepEqual(overtaken, [{ room: 'r', seq: '7' }]);
});

test('a user who is removed and invited again does not keep the earlier counts', async () => {
  const { rooms, respond } = await synced();
  rooms.onFrame({ event: { room: 'r', seq: '4', kind: 'message', sender: 'bob' } });
  rooms.onFrame({ unfollowed: { room: 'r', status: { code: 7 } } });
  await respond({ room: { ...ROOM, headSeq: '6' } });
  assert.deepEqual([rooms.get('r')?.unread, rooms.get('r')?.head], [0, 6]);
});
