// Runs `hansard worker push` as a separate process behind a proxy, between a real cluster and two mock push services.
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import type { ListPushSubscriptionsResponseJson } from '../../src/gen/hansard/v1/push_pb.ts';
import { Cluster, program } from '../browser/cluster.ts';
import { PushService } from './service.ts';
import { until } from './until.ts';

const NOTIFIED = ['direct', 'group', 'mentioned', 'replied', 'all'];
const NOT_NOTIFIED = ['bystander', 'reader', 'muted', 'busy', 'asleep', 'gone', 'locked'];
const SLOW = ['slow1', 'slow2', 'slow3', 'slow4'];
const PEOPLE = [
  'alice',
  'last',
  'flaky',
  'fast',
  'saver',
  'asked',
  'resting',
  'patient',
  ...NOTIFIED,
  ...NOT_NOTIFIED,
  ...SLOW,
];

const folder = mkdtempSync(join(tmpdir(), 'hansard-push-'));
let cluster: Cluster;
let service: PushService;
let slow: PushService;
let worker: ChildProcess;

const logins = new Set<string | undefined>();
const proxy = createServer().on('connect', ({ url = '', headers }, socket) => {
  logins.add(headers['proxy-authorization']);
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  pipeline(socket, connect(Number(url.split(':')[1]), '127.0.0.1'), socket, () => undefined);
});

function startWorker(): void {
  const settings = {
    config: join(folder, 'data/dev/worker.toml'),
    'vapid-key': join(folder, 'vapid.key'),
    contact: 'mailto:it@example.com',
    'push-hosts': `${service.host},${slow.host}`,
    'push-ca': service.ca,
    log: 'error',
  };
  const env = { HANSARD_PROXY: `http://me:p%40ss@127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const flags = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  worker = spawn(program, ['worker', 'push', ...flags], { env, stdio: ['ignore', 'ignore', 'inherit'] });
}

const listSubscriptions = (name: string) =>
  cluster.call<ListPushSubscriptionsResponseJson>(name, 'AccountService/ListPushSubscriptions');

/** Signs in as a browser does, and subscribes. */
async function subscribe(name: string, pushService = service, overrides = {}) {
  const origin = cluster.routerUrl(0);
  const post = async (path: string, headers: object, body = {}): Promise<Response> => {
    const request = {
      method: 'POST',
      headers: { origin, 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    };
    const response = await fetch(`${origin}/v1/${path}`, request);
    return response.ok ? response : assert.fail(await response.text());
  };
  const cookie = (await post('sign-in/demo', {}, { name })).headers
    .getSetCookie()
    .map(line => line.split(';')[0])
    .join('; ');
  const { token } = (await (await post('session/token', { cookie })).json()) as { token: string };
  const channel = pushService.subscribe((await listSubscriptions(name)).serverKey ?? '');
  const subscription = { requestId: crypto.randomUUID(), endpoint: channel.endpoint, ...channel.keys, ...overrides };
  await post('call/AccountService/SubscribePush', { authorization: `Bearer ${token}` }, subscription);
  return Object.assign(channel, { signOut: () => post('session/end', { cookie }) });
}

async function openDm(...names: string[]): Promise<string> {
  const people = await Promise.all(names.map(name => cluster.personId(name)));
  const [method, body] = people[1] ? ['OpenGroupTalk', { people }] : ['OpenDirectRoom', { person: people[0] }];
  return (await cluster.call<{ room: { id: string } }>('alice', `RoomService/${method}`, body)).room.id;
}

describe('the push worker', () => {
  before(async () => {
    [service, slow] = [await PushService.start(folder), await PushService.start(folder)];
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    cluster = await Cluster.start(join(folder, 'data'), [
      '--nodes=1',
      '--shards=1',
      '--no-search',
      '--no-files',
      '--no-push',
    ]);
    const router = join(folder, 'data/dev/router1.toml');
    writeFileSync(
      router,
      readFileSync(router, 'utf8').replace(/demo_people.*/, `demo_people = ${JSON.stringify(PEOPLE)}`),
    );
    cluster.controlProcess('restart', 'router1');
    for (const name of PEOPLE) cluster.token(name);
    await assert.rejects(subscribe('alice'), /NO_PUSH_WORKER/);
    execFileSync(program, ['key', 'vapid', join(folder, 'vapid.key')]);
    startWorker();
    await until(async () => (await listSubscriptions('alice')).serverKey);
  });
  after(async () => {
    worker?.kill();
    for (const server of [service, slow, proxy]) server?.close();
    await cluster?.stop();
  });

  describe('while running', { concurrency: true }, () => {
    test('DMs, mentions and replies are pushed unless read, muted or suppressed', async () => {
      const channels = new Map<string, Awaited<ReturnType<typeof subscribe>>>();
      for (const name of [...NOTIFIED, ...NOT_NOTIFIED, 'last']) channels.set(name, await subscribe(name));
      const room = await cluster.createRoom('ops', ['alice', 'mentioned', 'replied', 'all', ...NOT_NOTIFIED]);
      const threadSeq = await cluster.send('replied', room, 'Who is on call?');
      const hour = (offset: number): string => new Date(Date.now() + offset * 3_600_000).toISOString().slice(11, 16);
      const settings = JSON.stringify({ web: { quietFrom: hour(-1), quietTo: hour(1) } });
      await cluster.call('asleep', 'AccountService/SetSettings', { settings });
      await cluster.call('all', 'RoomService/SetRoomNotify', { room, notify: 'ROOM_NOTIFY_ALL' });
      await cluster.call('muted', 'RoomService/SetRoomNotify', { room, notify: 'ROOM_NOTIFY_NOTHING' });
      await cluster.call('busy', 'PersonService/SetAbsence', { absence: { availability: 'AVAILABILITY_BUSY' } });
      await channels.get('gone')?.signOut();
      const mentions = await Promise.all(['mentioned', ...NOT_NOTIFIED.slice(1)].map(name => cluster.personId(name)));
      await cluster.call('alice', 'AccountService/SetPersonActive', { person: mentions.at(-1), active: false });
      const { commit } = await cluster.call<{ commit: { seq: string } }>('alice', 'MessageService/SendMessage', {
        room,
        text: 'look',
        mentions,
      });
      await cluster.call('reader', 'MessageService/MarkRead', { room, seq: commit.seq });
      await cluster.call('alice', 'MessageService/SendMessage', { room, threadSeq, text: 'I am' });
      await cluster.send('alice', await openDm('direct'), 'hello');
      await cluster.send('alice', await openDm('group', 'busy'), 'hello');
      for (const name of NOTIFIED) assert.equal((await channels.get(name)?.texts(1))?.[0], 'messages', name);
      // Any push for the other users would have arrived before this test push.
      await cluster.call('last', 'AccountService/TestPush');
      assert.deepEqual(await channels.get('last')?.texts(1), ['test']);
      assert.deepEqual(
        NOT_NOTIFIED.filter(name => channels.get(name)?.requestTimes.length),
        [],
      );
    });

    test('404 and 410 unsubscribe, 429 and 503 are retried, and redirects are not followed', async () => {
      const respondingWith = async (status: number) => {
        const channel = await subscribe('flaky');
        channel.nextStatuses.push(status);
        return channel;
      };
      const [limited, down, ...refusing] = await Promise.all([429, 503, 404, 410, 307].map(respondingWith));
      await cluster.call('flaky', 'AccountService/TestPush');
      await Promise.all([limited?.texts(1), down?.texts(1)]);
      const [first = 0, second = 0] = limited?.requestTimes ?? [];
      assert.ok(second - first >= 2000, 'Retry-After is respected');
      await until(async () => (await listSubscriptions('flaky')).subscriptions?.length === 3);
      assert.deepEqual(
        refusing.map(({ requestTimes }) => requestTimes.length),
        [1, 1, 1],
      );
    });

    test('an unresponsive service gets at most 32 concurrent requests and delays no other', async () => {
      for (const name of SLOW)
        for (let index = 0; index < 9; index++) (await subscribe(name, slow)).nextStatuses.push(0);
      const fast = await subscribe('fast');
      const requestCount = (): number => [...slow.channels.values()].flatMap(({ requestTimes }) => requestTimes).length;
      for (const name of SLOW) await cluster.call(name, 'AccountService/TestPush');
      await until(() => requestCount() >= 32);
      await cluster.call('fast', 'AccountService/TestPush');
      await fast.texts(1);
      assert.equal(requestCount(), 32);
    });

    test('a reminder is pushed when due, even to a busy user', async () => {
      const [channel, room] = [await subscribe('saver'), await cluster.createRoom('notes', ['saver'])];
      await cluster.call('saver', 'PersonService/SetAbsence', { absence: { availability: 'AVAILABILITY_BUSY' } });
      const [seq, remindAt] = [await cluster.send('saver', room, 'tea'), new Date(new Date().setMilliseconds(4000))];
      await cluster.call('saver', 'MessageService/SaveMessage', { room, seq, remindAt });
      assert.deepEqual(await channel.texts(1), ['reminder']);
      assert.ok(new Date() >= remindAt);
    });

    test('a read confirmation reminder is not pushed to a busy user', async () => {
      const [asked, resting] = [await subscribe('asked'), await subscribe('resting')];
      const room = await cluster.createRoom('rules', ['alice', 'asked', 'resting']);
      await cluster.call('resting', 'PersonService/SetAbsence', { absence: { availability: 'AVAILABILITY_BUSY' } });
      const [seq, due] = [await cluster.send('alice', room, 'new rules'), new Date(Date.now() + 86_400_000)];
      await cluster.call('alice', 'MessageService/AskAcknowledgement', { room, seq, due });
      await cluster.call('alice', 'MessageService/RemindUnacknowledged', { room, seq });
      await asked.texts(1);
      await cluster.call('resting', 'AccountService/TestPush');
      assert.deepEqual(await resting.texts(1), ['test']);
    });

    test('subscribing fails for plain HTTP, unlisted services, invalid keys and API tokens', async () => {
      for (const endpoint of [
        `http://${service.host}/a`,
        `https://127.0.0.1:${(proxy.address() as AddressInfo).port}/a`,
      ])
        await assert.rejects(subscribe('alice', service, { endpoint }), /PUSH_SERVICE_REFUSED/);
      await assert.rejects(subscribe('alice', service, { auth: 'AAAA' }), /must be 16 bytes/);
      await assert.rejects(cluster.call('alice', 'AccountService/SubscribePush'), /require a browser session/);
    });
  });

  test('a message sent during a restart is pushed afterwards', async () => {
    const channel = await subscribe('patient');
    worker.kill();
    await once(worker, 'exit');
    await cluster.send('alice', await openDm('patient'), 'hello');
    startWorker();
    assert.deepEqual(await channel.texts(1), ['messages']);
  });

  test('all pushes were valid, of equal length, and used the proxy’s credentials', () => {
    assert.deepEqual([...service.errors, ...slow.errors], []);
    assert.equal(
      new Set([...service.channels.values()].flatMap(({ bodies }) => bodies.map(({ length }) => length))).size,
      1,
    );
    assert.deepEqual([...logins], [`Basic ${btoa('me:p@ss')}`]);
  });
});
