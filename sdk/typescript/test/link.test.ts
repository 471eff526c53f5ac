import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { WebSocket } from 'ws';
import { Client } from '../src/client.js';
import { connect } from '../src/node.js';
import { dialStandard, socketUrl } from '../src/socket.js';
import { listen, OTHER, ROOM, session, status } from './router.js';

test('web addresses become WebSocket URLs', () => {
  assert.equal(socketUrl('https://chat.example.com'), 'wss://chat.example.com/v1/connect');
  assert.equal(socketUrl('http://[::1]:8080/chat/'), 'ws://[::1]:8080/chat/v1/connect');
  assert.equal(socketUrl('wss://chat.example.com/v1/connect'), 'wss://chat.example.com/v1/connect');
  assert.throws(() => socketUrl('chat.example.com:443'), { kind: 'invalid' });
});

test('a wrong configuration fails before any connection', async t => {
  const { url } = await listen(t);
  await assert.rejects(connect({ url: [], token: 'token' }), { kind: 'invalid', message: /no router/ });
  const caFile = fileURLToPath(import.meta.url);
  await assert.rejects(connect({ url, token: 'token', caFile }), { kind: 'invalid', message: /PEM/ });
  const token = () => Promise.reject(new Error('the vault is locked'));
  await assert.rejects(connect({ url, token }), { kind: 'unauthenticated', message: /the vault is locked/ });
});

test('connecting continues while routers are busy, and stops at a final refusal', async t => {
  const { url, accept } = await listen(t);
  const connecting = connect({ url, token: 'token' });
  await (await accept()).refuseHello(status(14, 'DIRECTORY_STALE'));
  await (await accept()).refuseHello(status(8, 'TOO_MANY_SESSIONS'));
  await (await accept()).refuseHello(status(7, 'WRONG_ZONE'));
  await assert.rejects(connecting, { kind: 'refused', reason: 'WRONG_ZONE' });
});

test('a token function that fails between sessions is called again', async t => {
  const tokens = ['first', undefined, 'rejected', 'second'];
  const { router, peer } = await session(t, { token: () => tokens.shift() ?? Promise.reject(new Error('outage')) });
  peer.send({ case: 'reconnect', value: { status: status(16, 'TOKEN_EXPIRED') } });
  await (await router.accept()).refuseHello(status(16, 'TOKEN_EXPIRED'));
  assert.equal(await (await router.accept()).welcome(), 'second');
});

test("another user's token ends the client before a write is repeated", async t => {
  const { router, peer, client } = await session(t);
  const sent = client.send(ROOM, 'hello');
  await peer.expect('call');
  peer.socket.terminate();
  await (await router.accept()).welcome({ person: OTHER });
  await assert.rejects(sent, { kind: 'unknown' });
  assert.equal((await client.ended).kind, 'unauthenticated');
});

test('a malformed frame moves the session to an alternate', async t => {
  const alternate = await listen(t);
  const { peer, client } = await session(t, {}, { alternates: ['not a URL', alternate.url] });
  client.follow(ROOM, 3);
  peer.socket.send(Uint8Array.of(0x32, 0x7f));
  const next = await alternate.accept();
  await next.welcome();
  assert.equal((await next.expect('follow')).afterSeq, 3n);
});

test('a client that uses TLS ignores alternates without it', async t => {
  const { url, accept } = await listen(t);
  const dialled: string[] = [];
  Object.assign(globalThis, { WebSocket });
  const connecting = Client.open({ url: 'https://one.test', token: 'token' }, (address, events) => {
    dialled.push(address);
    return dialStandard(socketUrl(url), events);
  });
  const peer = await accept();
  await peer.welcome({ alternates: ['ws://two.test/v1/connect', 'wss://three.test/v1/connect'] });
  const client = await connecting;
  t.after(() => client.close());
  peer.socket.terminate();
  await (await accept()).welcome();
  assert.deepEqual(dialled, ['wss://one.test/v1/connect', 'wss://three.test/v1/connect']);
});

test('a silent router is pinged and then replaced, although the client keeps sending', async t => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { router, peer, client } = await session(t);
  t.mock.timers.tick(20_000);
  await peer.expect('ping');
  for (let second = 0; second < 15; second++) {
    client.follow(second.toString(16).repeat(32));
    t.mock.timers.tick(1000);
  }
  assert.equal(await (await router.accept()).welcome(), 'token');
});

test('routers from an earlier welcome are remembered', async t => {
  const [second, third] = [await listen(t), await listen(t)];
  const { peer } = await session(t, {}, { alternates: [second.url, third.url] });
  peer.socket.terminate();
  const next = await second.accept();
  await next.welcome({ alternates: [second.url] });
  next.socket.close();
  assert.equal(await (await third.accept()).welcome(), 'token');
});
