import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROOM, roundTrip, session, status } from './router.js';

const stopped = { case: 'unfollowed', value: { room: ROOM } } as const;
const removed = { case: 'unfollowed', value: { room: ROOM, status: status(7, 'MEMBERSHIP_ENDED') } } as const;

test('duplicates are dropped, and missing entries are requested again', async t => {
  const { client, peer } = await session(t);
  const follow = client.follow(ROOM);
  await peer.expect('follow');
  for (const seq of [1, 1, 3]) peer.event(seq);
  await peer.expect('unfollow');
  peer.send(stopped);
  assert.equal((await peer.expect('follow')).afterSeq, 1n);
  for (const seq of [2, 3]) peer.event(seq);
  for (const seq of [1n, 2n, 3n]) assert.equal((await follow.next()).value.seq, seq);
});

test('a gap that overlaps the cursor is trimmed', async t => {
  const { client, peer } = await session(t);
  const follow = client.follow(ROOM, 4, { gaps: true });
  await peer.expect('follow');
  peer.send({ case: 'gap', value: { room: ROOM, fromSeq: 1n, toSeq: 9n } });
  const { fromSeq, toSeq } = (await follow.next()).value;
  assert.deepEqual([fromSeq, toSeq], [5n, 9n]);
});

test('a slow reader gets every entry before the end of its membership', async t => {
  const { client, peer } = await session(t);
  const follow = client.follow(ROOM);
  await peer.expect('follow');
  for (let seq = 1; seq <= 1030; seq++) peer.event(seq);
  peer.send(removed);
  await peer.expect('unfollow');
  peer.send(stopped);
  await roundTrip(client, peer);

  let last = 0n;
  const reading = (async () => {
    for await (const event of follow) assert.equal(event.seq, ++last);
  })();
  assert.equal((await peer.expect('follow')).afterSeq, 1024n);
  for (let seq = 1025; seq <= 1030; seq++) peer.event(seq);
  peer.send(removed);
  await assert.rejects(reading, { kind: 'refused', reason: 'MEMBERSHIP_ENDED' });
  assert.equal(last, 1030n);
});

test('a new follow ignores the frames of an earlier one, even if its unfollow is rate-limited', async t => {
  const { client, peer } = await session(t);
  const earlier = client.follow(ROOM, 99);
  assert.throws(() => client.follow(ROOM), { kind: 'invalid', message: /already follows/ });
  const waiting = earlier.next();
  await earlier.return();
  assert.equal((await waiting).done, true);
  const follow = client.follow(ROOM);
  await peer.expect('follow');
  await peer.expect('unfollow');
  peer.send({ case: 'refusal', value: { room: ROOM, status: status(11, 'CURSOR_AHEAD') } });
  peer.send({ case: 'refusal', value: { room: ROOM, status: status(8, 'RATE_LIMITED', 1) } });
  await peer.expect('unfollow');
  peer.send(stopped);
  assert.equal((await peer.expect('follow')).afterSeq, 0n);
  peer.event(1);
  assert.equal((await follow.next()).value.seq, 1n);
});

test('a rate-limited follow is requested again, under the canonical room id', async t => {
  const { client, peer } = await session(t);
  client.follow('11111111-1111-1111-1111-111111111111', 5);
  const first = await peer.expect('follow');
  peer.send({ case: 'refusal', value: { room: ROOM, status: status(8, 'RATE_LIMITED', 1) } });
  assert.deepEqual(await peer.expect('follow'), first);
  assert.equal(first.room, ROOM);
});
