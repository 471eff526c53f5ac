import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MessageService, OwnState, RoomService } from '../src/gen/index.js';
import { type BotOptions, type Handler, replyId, runBot } from '../src/node.js';
import { OTHER, ROOM, roundTrip, SELF, session, status } from './router.js';

const { listUnread, markRead, sendMessage, syncRooms } = MessageService.method;

/** Starts a bot that follows one room after seq 1. */
async function start(t: TestContext, handler: Handler, options?: BotOptions) {
  const { client, peer } = await session(t, {}, { featureLevel: 4 });
  const ended = runBot(client, handler, options).catch(error => error);
  (await peer.expectCall(syncRooms)).succeed({ rooms: [{ room: {}, unread: { room: ROOM, headSeq: 1n } }] });
  await peer.expect('follow');
  return { client, peer, ended };
}

test('below feature level 4, a bot lists unread rooms and starts where it joined', async t => {
  const { client, peer } = await session(t, {}, { featureLevel: 3 });
  runBot(client, () => {}).catch(() => {});
  (await peer.expectCall(listUnread)).succeed({ unread: [{ room: ROOM, readSeq: 2n, headSeq: 9n, messages: 5n }] });
  const { listMembers } = RoomService.method;
  (await peer.expectCall(listMembers)).succeed({ members: [{ person: OTHER, sinceSeq: 1n }], nextPageToken: 'more' });
  (await peer.expectCall(listMembers)).succeed({ members: [{ person: SELF, sinceSeq: 6n }] });
  assert.equal((await peer.expect('follow')).afterSeq, 6n);
});

test('replies that the handler does not await are sent in order, before the mark moves', async t => {
  const { client, peer } = await start(t, message => {
    void message.reply('first');
    void message.reply('second');
  });
  peer.event(2, { threadSeq: 1n });
  for (const [n, text] of ['first', 'second'].entries()) {
    const { request, succeed } = await peer.expectCall(sendMessage);
    const expected = [text, await replyId(ROOM, 2, n), 1n, true];
    assert.deepEqual([request.text, request.requestId, request.threadSeq, request.automatic], expected);
    await roundTrip(client, peer);
    succeed({});
  }
  assert.equal((await peer.expectCall(markRead)).request.seq, 2n);
});

test('a failing error callback does not block the room', async t => {
  const log = t.mock.method(console, 'error', () => {});
  const fail = t.mock.fn(() => Promise.reject(new Error('broken')));
  const { peer } = await start(t, fail, { onError: () => Promise.reject(new Error('also broken')) });
  peer.event(2);
  assert.equal((await peer.expectCall(markRead)).request.seq, 2n);
  assert.deepEqual([fail.mock.callCount(), log.mock.callCount()], [3, 1]);
});

test('a reply that fails because the client closed is not reported as skipped', async t => {
  const onError = t.mock.fn();
  const handler = t.mock.fn<Handler>(message => message.reply('hello'));
  const { client, peer, ended } = await start(t, handler, { onError });
  peer.event(2);
  await peer.expectCall(sendMessage);
  client.close();
  assert.equal((await ended).kind, 'closed');
  await new Promise(setImmediate);
  assert.deepEqual([handler.mock.callCount(), onError.mock.callCount()], [1, 0]);
});

test('a room list from before a follow ended does not restart that room', async t => {
  const { client, peer } = await start(t, () => {});
  peer.send({ case: 'ownChange', value: { state: OwnState.ROOM_LIST } });
  const outdated = await peer.expectCall(syncRooms);
  peer.send({ case: 'unfollowed', value: { room: ROOM, status: status(7, 'MEMBERSHIP_ENDED') } });
  await roundTrip(client, peer);
  outdated.succeed({ rooms: [{ room: {}, unread: { room: ROOM, headSeq: 1n } }] });
  (await peer.expectCall(syncRooms)).succeed({ rooms: [{ room: {}, unread: { room: ROOM, headSeq: 8n } }] });
  assert.equal((await peer.expect('follow')).afterSeq, 8n);
});

test('a bot that may no longer list its rooms ends its follows and rejects', async t => {
  const { peer, ended } = await start(t, () => {});
  peer.send({ case: 'ownChange', value: { state: OwnState.ROOM_LIST } });
  (await peer.expectCall(syncRooms)).fail(status(7, 'OWNER_GONE'));
  assert.equal((await ended).reason, 'OWNER_GONE');
  assert.equal((await peer.expect('unfollow')).room, ROOM);
});
