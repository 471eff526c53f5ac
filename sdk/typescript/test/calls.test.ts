import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { CreateRoomRequestSchema, MessageService, RoomService } from '../src/gen/index.js';
import { ROOM, session, status } from './router.js';

const { sendMessage } = MessageService.method;
const { createRoom, getRoom, listRooms } = RoomService.method;

test('a write is repeated unchanged after each status that is not final', async t => {
  const { client, peer } = await session(t);
  const sent = client.send(ROOM, 'hello');
  let call = await peer.expectCall(sendMessage);
  const first = call.request;
  for (const fault of [status(14, 'NO_LEADER'), status(8, 'OVERLOADED', 1), status(16, 'TOKEN_EXPIRED')]) {
    call.fail(fault);
    call = await peer.expectCall(sendMessage);
    assert.deepEqual(call.request, first);
  }
  call.succeed({ commit: { seq: 7n, provisional: true } });
  const { seq, provisional, requestId } = await sent;
  assert.deepEqual([seq, provisional, requestId], [7n, true, first.requestId]);
});

test('an exhausted quota without a retry delay is a refusal', async t => {
  const { client, peer } = await session(t);
  const created = client.call(createRoom, { name: 'one more' });
  (await peer.expectCall(createRoom)).fail(status(8, 'TOO_MANY_TODAY'));
  await assert.rejects(created, { kind: 'refused', reason: 'TOO_MANY_TODAY', code: 8 });
});

test('an unstored refusal after an unknown attempt leaves the outcome of a write unknown', async t => {
  const { client, peer } = await session(t);
  for (const [earlier, reason, kind] of [
    [status(14, 'OUTCOME_UNKNOWN'), 'LEVEL_TOO_LOW', 'unknown'],
    [status(14, 'OUTCOME_UNKNOWN'), 'NOT_MEMBER', 'refused'],
    [status(8, 'OVERLOADED', 1), 'LEVEL_TOO_LOW', 'refused'],
  ] as const) {
    const sent = client.send(ROOM, 'hello');
    (await peer.expectCall(sendMessage)).fail(earlier);
    const retry = await peer.expectCall(sendMessage);
    retry.fail(status(9, reason));
    await assert.rejects(sent, { kind, reason, requestId: retry.request.requestId });
  }
  const read = client.call(getRoom, { room: ROOM });
  (await peer.expectCall(getRoom)).fail(status(14, 'OUTCOME_UNKNOWN'));
  (await peer.expectCall(getRoom)).fail(status(9, 'LEVEL_TOO_LOW'));
  await assert.rejects(read, { kind: 'refused', reason: 'LEVEL_TOO_LOW' });
});

test('a request object that is used twice gets two request ids', async t => {
  const { client, peer } = await session(t);
  const request = create(CreateRoomRequestSchema, { name: 'twin' });
  const created = Promise.all([client.call(createRoom, request), client.call(createRoom, request)]);
  const calls = [await peer.expectCall(createRoom), await peer.expectCall(createRoom)];
  for (const call of calls) call.succeed({});
  await created;
  assert.equal(new Set(calls.map(call => call.request.requestId)).size, 2);
  assert.equal(request.requestId, '');
});

test('a late response to an expired call does not settle its repetition', async t => {
  const { client, peer } = await session(t);
  const requestId = 'c'.repeat(32);
  await assert.rejects(client.send(ROOM, 'one', { requestId, deadlineMs: 1 }), { kind: 'unknown', requestId });
  const repeated = client.send(ROOM, 'two', { requestId });
  (await peer.expectCall(sendMessage)).succeed({ commit: { seq: 2n } });
  (await peer.expectCall(sendMessage)).fail(status(6, 'REQUEST_REUSED'));
  await assert.rejects(repeated, { kind: 'refused', reason: 'REQUEST_REUSED' });
});

test('calls beyond the limit wait, and closing reports only the sent ones as unknown', async t => {
  const { client, peer } = await session(t);
  const outcomes = Array.from({ length: 70 }, (_, n) =>
    client.send(ROOM, `${n}`).then(
      () => 'committed',
      error => error.kind,
    ),
  );
  (await peer.expectCall(sendMessage)).succeed({});
  for (let n = 1; n <= 64; n++) assert.equal((await peer.expectCall(sendMessage)).request.text, `${n}`);
  client.close();
  assert.deepEqual(await Promise.all(outcomes), [
    'committed',
    ...Array(64).fill('unknown'),
    ...Array(5).fill('closed'),
  ]);
});

test('the number of pending calls is bounded', async t => {
  const { client } = await session(t);
  for (let n = 0; n < 16_384; n++) client.call(getRoom, {}).catch(() => {});
  await assert.rejects(client.call(getRoom, {}), { kind: 'invalid', message: /await some/ });
});

test('invalid requests are not sent', async t => {
  const { client, peer } = await session(t);
  const invalid = (call: Promise<unknown>, message: RegExp) => assert.rejects(call, { kind: 'invalid', message });
  await invalid(client.send('general', 'hello'), /not a room id/);
  await invalid(client.send(ROOM, 'x'.repeat(65_536)), /shorten it/);
  await invalid(client.send(ROOM, undefined as never), /must be a string/);
  await invalid(client.send(ROOM, 'hello', { mentions: ['\udc00'] }), /`mentions` contains half/);
  await invalid(client.send(ROOM, 'hello', { threadSeq: 1.5 }), /not a seq/);
  await invalid(client.send(ROOM, 'hello', { threadSeq: 2, alsoInRoom: true }), /newer release/);
  await invalid(client.send(ROOM, 'hello', { deadlineMs: 2 ** 31 }), /deadlineMs/);
  await invalid(client.send(ROOM, 'hello', { thread: 2 } as never), /no field `thread`/);
  await invalid(client.call(undefined as never, {}), /unary method/);
  const sent = client.send(ROOM, '😀');
  const call = await peer.expectCall(sendMessage);
  call.succeed({});
  await sent;
  assert.equal(call.request.text, '😀');
});

test('findRoom reads all pages, and does not choose between rooms of one name', async t => {
  const { client, peer } = await session(t);
  const found = client.findRoom('ops');
  (await peer.expectCall(listRooms)).succeed({ rooms: [{ id: 'one', name: 'ops' }], nextPageToken: 'more' });
  const last = await peer.expectCall(listRooms);
  assert.equal(last.request.pageToken, 'more');
  last.succeed({ rooms: [{ id: 'two', name: 'ops' }] });
  await assert.rejects(found, { kind: 'invalid', message: /one, two/ });
});
