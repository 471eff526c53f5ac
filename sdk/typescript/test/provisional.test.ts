import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { anyPack } from '@bufbuild/protobuf/wkt';
import { CommitState, GapReason, MessageService, RoomService } from '../src/gen/index.js';
import { type Client, type HansardError, replyId, runBot } from '../src/node.js';
import { OTHER, type Peer, ROOM, session, status } from './router.js';

const { checkCommits, editMessage, listHistory, markRead, redactMessage, sendMessage, syncRooms } =
  MessageService.method;
const { removeMember } = RoomService.method;
const { FINAL, LOST, PROVISIONAL } = CommitState;

type Changing = typeof sendMessage | typeof editMessage | typeof redactMessage | typeof removeMember;

/** Acknowledges the next call, and returns its request. */
async function ack<M extends Changing>(peer: Peer, method: M, seq: bigint, provisional = true) {
  const call = await peer.expectCall<M['input'], typeof sendMessage.output>(method as never);
  call.succeed({ commit: { room: ROOM, seq, provisional } });
  return call.request;
}

async function send(client: Client, peer: Peer, seq: bigint, text = 'text') {
  return (await Promise.all([ack(peer, sendMessage, seq), client.send(ROOM, text)]))[0];
}

async function check(peer: Peer, seqs: bigint[], states: CommitState[]): Promise<void> {
  const { request, succeed } = await peer.expectCall(checkCommits);
  assert.deepEqual([request.room, request.seqs], [ROOM, seqs]);
  succeed({ states });
}

test('lost changes are resent in order, with their ids and the new seqs of their targets', async t => {
  const { client, peer } = await session(t);
  await send(client, peer, 4n);
  const message = await send(client, peer, 5n);
  void client.call(editMessage, { room: ROOM, targetSeq: 5n, text: 'edited' });
  const edit = await ack(peer, editMessage, 6n);
  void client.send(ROOM, 'reply', { threadSeq: 5n });
  const reply = await ack(peer, sendMessage, 7n);
  const settled = client.settled();

  await check(peer, [4n, 5n, 6n, 7n], [FINAL, PROVISIONAL, PROVISIONAL, PROVISIONAL]);
  await check(peer, [5n, 6n, 7n], [LOST, LOST, LOST]);
  (await peer.expectCall(sendMessage)).fail(status(8, 'RESCUE_UNDER_WAY', 0));
  assert.deepEqual(await ack(peer, sendMessage, 900n, false), message);
  assert.deepEqual(await ack(peer, editMessage, 901n, false), { ...edit, targetSeq: 900n });
  assert.deepEqual(await ack(peer, sendMessage, 902n), { ...reply, threadSeq: 900n });
  await check(peer, [902n], [FINAL]);
  await settled;
});

test('a lost change is reported instead of resent after 30 days', async t => {
  const lost: HansardError[] = [];
  const { client, peer } = await session(t, { onLost: error => lost.push(error) });
  const { requestId } = await send(client, peer, 5n);
  const later = Date.now() + 31 * 86_400_000;
  t.mock.method(Date, 'now', () => later);
  await check(peer, [5n], [LOST]);
  await client.settled();
  const reported = lost.map(error => [error.kind, error.requestId]);
  assert.deepEqual(reported, [['unknown', requestId]]);
});

test('a deleted text is not resent, and only a real loss is reported', async t => {
  const lost: HansardError[] = [];
  const { client, peer } = await session(t, { onLost: error => lost.push(error) });
  await send(client, peer, 5n, 'secret');
  await Promise.all([ack(peer, editMessage, 6n), client.call(editMessage, { room: ROOM, targetSeq: 5n })]);
  await Promise.all([ack(peer, redactMessage, 7n), client.call(redactMessage, { room: ROOM, targetSeq: 5n })]);
  await Promise.all([ack(peer, removeMember, 8n), client.call(removeMember, { room: ROOM, person: OTHER })]);
  await send(client, peer, 9n);
  const refused = await send(client, peer, 10n);

  await check(peer, [7n, 8n, 9n, 10n], [LOST, LOST, LOST, LOST]);
  (await peer.expectCall(redactMessage)).fail(status(5, 'TARGET_UNKNOWN'));
  await ack(peer, removeMember, 900n, false);
  (await peer.expectCall(sendMessage)).fail(status(6, 'REQUEST_REUSED'));
  (await peer.expectCall(sendMessage)).fail(status(5, 'ROOM_UNKNOWN'));
  await client.settled();
  const reported = lost.map(({ kind, reason, requestId }) => [kind, reason, requestId]);
  assert.deepEqual(reported, [['refused', 'ROOM_UNKNOWN', refused.requestId]]);
});

test('a change beyond the memory limit is reported, and `settled` rejects if the client ends first', async t => {
  const lost: HansardError[] = [];
  const { client, peer } = await session(t, { onLost: error => lost.push(error) });
  // Requests this large cannot go through a session.
  const body = anyPack(sendMessage.input, create(sendMessage.input, { requestId: 'id', text: 'x'.repeat(33 << 20) }));
  for (const seq of [1n, 2n]) {
    client.provisional.observe(body, create(sendMessage.output, { commit: { room: ROOM, seq, provisional: true } }));
  }
  await check(peer, [1n], [PROVISIONAL]);
  assert.deepEqual(
    lost.map(({ kind, requestId }) => [kind, requestId]),
    [['unknown', 'id']],
  );
  const settled = client.settled();
  client.close();
  await assert.rejects(settled, { kind: 'closed' });
});

test('a bot resends a lost reply only if its message survived, and continues after the gap', async t => {
  const { client, peer } = await session(t, {}, { featureLevel: 4 });
  runBot(client, message => message.reply(`re: ${message.text}`)).catch(() => {});
  (await peer.expectCall(syncRooms)).succeed({ rooms: [{ room: {}, unread: { room: ROOM, headSeq: 1n } }] });
  await peer.expect('follow');
  peer.event(2, { text: 'survives' });
  peer.event(3, { text: 'lost' });
  const reply = await ack(peer, sendMessage, 4n);
  (await peer.expectCall(markRead)).succeed({});
  await ack(peer, sendMessage, 5n);
  (await peer.expectCall(markRead)).succeed({});

  await check(peer, [4n, 5n], [LOST, LOST]);
  const survivor = await peer.expectCall(listHistory);
  assert.equal(survivor.request.afterSeq, 1n);
  survivor.succeed({ events: [{ seq: 2n }] });
  assert.deepEqual(await ack(peer, sendMessage, 902n, false), reply);
  (await peer.expectCall(listHistory)).succeed({ events: [{ seq: 900n, kind: 'room_restored' }] });
  await client.settled();

  peer.send({ case: 'gap', value: { room: ROOM, fromSeq: 3n, toSeq: 899n, reason: GapReason.LOST } });
  peer.event(900, { kind: 'room_restored' });
  peer.event(901, { text: 'lost' });
  assert.equal((await ack(peer, sendMessage, 903n, false)).requestId, await replyId(ROOM, 901, 0));
});

test('a room list that a partition has shortened is not taken for the whole', async t => {
  const { client, peer } = await session(t);
  const hidden = [client.rooms(), client.findRoom('far')].map(call => assert.rejects(call, { kind: 'unreachable' }));
  const near = client.findRoom('near');
  for (let calls = 0; calls < 3; calls++) {
    const { succeed } = await peer.expectCall(RoomService.method.listRooms);
    succeed({ rooms: [{ id: ROOM, name: 'near' }], incomplete: true });
  }
  await Promise.all(hidden);
  assert.equal((await near).id, ROOM);
});

test('any provisional call is reported before it resolves', async t => {
  const reported: unknown[] = [];
  const { client, peer } = await session(t, { onProvisional: (...call) => reported.push(call) });
  for (const id of [1n, 2n]) {
    const called = client.call(RoomService.method.createRoom, { name: 'room' });
    const { request } = await peer.expectCall(RoomService.method.createRoom);
    peer.send({ case: 'reply', value: { id, provisional: id === 2n, outcome: { case: 'body', value: {} } } });
    await called;
    assert.deepEqual(reported, id === 2n ? [['hansard.v1.RoomService/CreateRoom', request.requestId]] : []);
  }
});
