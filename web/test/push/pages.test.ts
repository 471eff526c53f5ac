// End-to-end Web Push tests with the worker of `hansard dev`. Chromium checks what users see, and Firefox checks a real
// subscription and push.
import assert from 'node:assert/strict';
import { type EventEmitter, once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { Cluster } from '../browser/cluster.ts';
import { noFirefox, openFirefox } from '../browser/firefox.ts';
import { hears, People, PHONE, untilKept, write } from '../browser/people.ts';
import { attach, type Device } from './device.ts';
import { PushService } from './service.ts';
import { until } from './until.ts';

const IS_ON = 'This device receives notifications';
let cluster: Cluster;
let people: People;
let service: PushService;
let origin: string;

async function switchOn(name: string): Promise<{ page: Page; device: Device }> {
  const page = await people.sit('', { path: '/licences.txt', permissions: ['notifications'] });
  const device = await attach(page.context(), origin, service);
  await page.goto('/settings');
  await page.locator('.demo button', { hasText: name }).click();
  await page.getByLabel('Notify me about new messages').click();
  await page.getByText(IS_ON).waitFor();
  return { page, device };
}

const shows = (device: Device, text: string) =>
  until(async () => (await device.shown()).find(({ body }) => body.includes(text)));

async function loudRoom(name: string, reader: string): Promise<string> {
  const room = await cluster.room(name, ['alice', reader]);
  await cluster.call(reader, 'RoomService/SetRoomNotify', { room, notify: 'ROOM_NOTIFY_ALL' });
  return room;
}

describe('web push', () => {
  before(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hansard-push-'));
    service = await PushService.start(folder);
    const trust = [`--push-setting=push_hosts = ["${service.host}"]`, `--push-setting=push_ca = "${service.ca}"`];
    const calls = '--router-setting=call_url = "https://meet.example.com/{meeting}"';
    cluster = await Cluster.start(undefined, ['--nodes=1', '--shards=2', '--no-search', calls, ...trust]);
    people = await People.start(cluster);
    origin = new URL(cluster.address(0)).origin;
    await until(
      async () =>
        (await cluster.call<{ serverKey?: string }>('alice', 'AccountService/ListPushSubscriptions')).serverKey,
    );
  });
  after(async () => {
    await people?.browser.close();
    await cluster?.stop();
    service?.close();
  });

  describe('with a healthy cluster', { concurrency: 2 }, () => {
    test('a push shows sender and text, and skips messages that a page already showed', async () => {
      const [room, other] = [await loudRoom('ops', 'bob'), await loudRoom('lunch', 'bob')];
      const { page, device } = await switchOn('bob');
      await cluster.say('alice', other, 'soup');
      await shows(device, 'soup');
      await page.close();
      await device.clear();
      const seq = await cluster.say('alice', room, 'the **disk** is full');
      await shows(device, 'disk');
      assert.deepEqual(await device.shown(), [
        { title: 'alice · ops', body: 'the disk is full', data: `/rooms/${room}/${seq}` },
      ]);

      await cluster.call('bob', 'MessageService/SaveMessage', { room, seq, remindAt: new Date(Date.now() + 2000) });
      await until(async () => (await device.shown()).some(({ title }) => title === 'Reminder'));

      await cluster.call('alice', 'MessageService/StartCall', { room });
      await shows(device, 'Started a call');

      const rules = await cluster.room('rules', ['alice', 'bob']);
      const asked = {
        room: rules,
        seq: await cluster.say('alice', rules, 'wear a badge'),
        due: new Date(Date.now() + 86_400_000),
      };
      await cluster.call('alice', 'MessageService/AskAcknowledgement', asked);
      const talk = await cluster.call<{ room: { id: string } }>('alice', 'RoomService/OpenDirectRoom', {
        person: await cluster.person('bob'),
      });
      await cluster.say('alice', talk.room.id, 'hello');
      const slip = { room: talk.room.id, targetSeq: await cluster.say('alice', talk.room.id, 'her salary') };
      for (const text of ['wear a badge', 'her salary']) await shows(device, text);
      assert.equal((await shows(device, 'salary')).title, 'alice · 2 unread');
      await cluster.call('alice', 'MessageService/RedactMessage', slip);
      await shows(device, 'was deleted');
      assert.ok(!JSON.stringify(await device.shown()).includes('salary'));

      // Without its cookies, the service worker cannot fetch messages from the router.
      await page.context().clearCookies();
      await cluster.say('alice', room, 'still full');
      await shows(device, 'New messages');
    });

    test('a device is unsubscribed when it is removed or its user changes', async () => {
      const [phone, desk] = [await switchOn('carol'), await switchOn('carol')];
      await desk.page.getByRole('button', { name: 'Send a test notification' }).click();
      for (const { device } of [phone, desk]) await shows(device, 'Notifications work');
      const rows = desk.page.getByRole('list', { name: 'Devices with push notifications' }).getByRole('listitem');
      await rows.filter({ hasNotText: 'This device' }).getByRole('button', { name: 'Remove' }).click();
      await rows.nth(1).waitFor({ state: 'detached' });
      await phone.page.reload();
      await until(() => !phone.device.channel());
      await phone.page.getByRole('checkbox', { name: 'Notify me about new messages', checked: false }).waitFor();

      await desk.page.goto('/licences.txt');
      await desk.page.context().clearCookies();
      await desk.page.request.post('/v1/sign-in/demo', { headers: { origin }, data: { name: 'alice' } });
      await desk.page.goto('/');
      await until(async () => !desk.device.channel() && !(await desk.device.shown()).length);
      assert.deepEqual(people.faults, []);
    });

    test('Firefox subscribes, and receives a push with no page open', { skip: noFirefox }, async context => {
      const { wsServer } = createRequire(`${process.cwd()}/package.json`)('playwright-core/lib/utilsBundle') as {
        wsServer: new (options: object) => EventEmitter;
      };
      const server = createServer().listen(0, '127.0.0.1');
      context.after(() => void server.close());
      await once(server, 'listening');
      new wsServer({ server }).on('connection', (socket: EventEmitter & { send(text: string): void }) =>
        socket.on('message', frame => service.hear(String(frame), answer => socket.send(JSON.stringify(answer)))),
      );
      const room = await loudRoom('foxes', 'dave');
      const dave = await openFirefox(`${origin}/settings`, {
        'dom.push.connection.enabled': true,
        'dom.push.serverURL': `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`,
        'dom.push.testing.allowInsecureServerURL': true,
        'permissions.default.desktop-notification': 1,
        'alerts.useSystemBackend': false,
      });
      context.after(dave.close);
      await dave.click('.demo button', 'dave');
      await dave.shows('.choice-line', 'Notify me about');
      await dave.evaluate(`document.querySelector('[name=notify]').click()`);
      await dave.shows('p', IS_ON);
      await dave.go(`${origin}/licences.txt`);
      await cluster.say('alice', room, 'over the wire');
      const shown =
        'navigator.serviceWorker.ready.then(it => it.getNotifications()).then(all => all.map(it => [it.title, it.body]).join())';
      assert.equal(await until(() => dave.evaluate(shown)), 'alice · foxes,over the wire');
    });

    test('a sender can override quiet hours unless the recipient forbids it', async () => {
      const timeZone = 'Europe/Berlin';
      const inHours = (hours: number) =>
        new Date(Date.now() + hours * 3_600_000).toLocaleTimeString('en-GB', { timeZone, timeStyle: 'short' });
      await cluster.call('alice', 'PersonService/SetProfile', { timeZone });
      const opened = await cluster.call<{ room: { id: string } }>('nick', 'RoomService/OpenDirectRoom', {
        person: await cluster.person('alice'),
      });
      const room = opened.room.id;
      const told = () =>
        cluster.call<{ end?: string; takesUrgent?: boolean }>('nick', 'AccountService/GetQuietTimes', { room });
      const { page, device } = await switchOn('alice');
      await page.locator('input[type=time]').first().fill(inHours(-2));
      await page.locator('input[type=time]').last().fill(inHours(2));
      await until(async () => (await told()).end);
      await page.goto('about:blank');

      const nick = await people.sit('nick', { path: `/rooms/${room}`, timezoneId: 'America/Denver' });
      const insist = nick.getByRole('button', { name: 'Notify anyway' });
      await nick.getByText('has paused notifications').waitFor();
      await write(nick, 'the plant is down');
      await insist.click();
      await shows(device, 'Urgent: the plant is down');

      await page.goto('/settings');
      await page.getByLabel('Allow urgent direct messages').uncheck();
      await until(async () => !(await told()).takesUrgent);
      await write(nick, 'hello?');
      await hears(nick, 'hello?');
      await insist.waitFor({ state: 'detached' });
      await Promise.all([page, nick].map(one => one.context().close()));
    });

    test('an iPhone user is asked to add the page to the home screen', async () => {
      const asSafari = 'delete window.Notification; navigator.standalone = false';
      const page = await people.sit('erin', {
        ...PHONE,
        path: '/settings',
        prepare: page => page.addInitScript(asSafari),
      });
      await page.getByText('Add to Home Screen').waitFor();
    });
  });

  test('offline messages are reported as unsent, then sent in order with the page closed', async () => {
    const room = await loudRoom('tunnel', 'erin');
    const { page, device } = await switchOn('erin');
    await page.goto(`/rooms/${room}`);
    await page.getByRole('button', { name: 'Formatting' }).waitFor();
    for (const router of ['router1', 'router2']) cluster.command('kill', router);
    for (const text of ['one', 'two']) await write(page, text);
    await untilKept(page, 'unsent', 'two');
    await page.goto('about:blank');
    await shows(device, 'an unsent message');

    for (const router of ['router1', 'router2']) cluster.command('restart', router);
    await cluster.say('alice', room, 'still there?');
    await until(async () => (await device.shown()).every(({ body }) => !body.includes('unsent')));
    const said = async () => (await cluster.history('alice', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(await said(), ['still there?', 'one', 'two']);
    await page.goto(`/rooms/${room}`);
    await write(page, 'three');
    await hears(page, 'three');
    assert.deepEqual(await said(), ['still there?', 'one', 'two', 'three']);
  });
});
