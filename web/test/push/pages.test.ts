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
import { firefoxSkipReason, openFirefox } from '../browser/firefox.ts';
import { People, PHONE, sendMessage, waitForMessage, waitUntilStored } from '../browser/people.ts';
import { attachDevice, type Device } from './device.ts';
import { PushService } from './service.ts';
import { until } from './until.ts';

const ENABLED_TEXT = 'This device receives notifications';
let cluster: Cluster;
let people: People;
let service: PushService;
let origin: string;

async function enablePush(name: string): Promise<{ page: Page; device: Device }> {
  const page = await people.openAs('', { path: '/licences.txt', permissions: ['notifications'] });
  const device = await attachDevice(page.context(), origin, service);
  await page.goto('/settings');
  await page.locator('.demo button', { hasText: name }).click();
  await page.getByLabel('Notify me about new messages').click();
  await page.getByText(ENABLED_TEXT).waitFor();
  return { page, device };
}

const waitForNotification = (device: Device, text: string) =>
  until(async () => (await device.shown()).find(({ body }) => body.includes(text)));

async function createNotifyAllRoom(name: string, reader: string): Promise<string> {
  const room = await cluster.createRoom(name, ['alice', reader]);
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
    origin = new URL(cluster.pageUrl(0)).origin;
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
      const [room, other] = [await createNotifyAllRoom('ops', 'bob'), await createNotifyAllRoom('lunch', 'bob')];
      const { page, device } = await enablePush('bob');
      await cluster.send('alice', other, 'soup');
      await waitForNotification(device, 'soup');
      await page.close();
      await device.clear();
      const seq = await cluster.send('alice', room, 'the **disk** is full');
      await waitForNotification(device, 'disk');
      assert.deepEqual(await device.shown(), [
        { title: 'alice · ops', body: 'the disk is full', data: `/rooms/${room}/${seq}` },
      ]);

      await cluster.call('bob', 'MessageService/SaveMessage', { room, seq, remindAt: new Date(Date.now() + 2000) });
      await until(async () => (await device.shown()).some(({ title }) => title === 'Reminder'));

      await cluster.call('alice', 'MessageService/StartCall', { room });
      await waitForNotification(device, 'Started a call');

      const rules = await cluster.createRoom('rules', ['alice', 'bob']);
      const request = {
        room: rules,
        seq: await cluster.send('alice', rules, 'wear a badge'),
        due: new Date(Date.now() + 86_400_000),
      };
      await cluster.call('alice', 'MessageService/AskAcknowledgement', request);
      const dm = await cluster.call<{ room: { id: string } }>('alice', 'RoomService/OpenDirectRoom', {
        person: await cluster.personId('bob'),
      });
      await cluster.send('alice', dm.room.id, 'hello');
      const deletion = { room: dm.room.id, targetSeq: await cluster.send('alice', dm.room.id, 'her salary') };
      for (const text of ['wear a badge', 'her salary']) await waitForNotification(device, text);
      assert.equal((await waitForNotification(device, 'salary')).title, 'alice · 2 unread');
      await cluster.call('alice', 'MessageService/RedactMessage', deletion);
      await waitForNotification(device, 'was deleted');
      assert.ok(!JSON.stringify(await device.shown()).includes('salary'));

      // Without its cookies, the service worker cannot fetch messages from the router.
      await page.context().clearCookies();
      await cluster.send('alice', room, 'still full');
      await waitForNotification(device, 'New messages');
    });

    test('a device is unsubscribed when it is removed or its user changes', async () => {
      const [phone, desktop] = [await enablePush('carol'), await enablePush('carol')];
      await desktop.page.getByRole('button', { name: 'Send a test notification' }).click();
      for (const { device } of [phone, desktop]) await waitForNotification(device, 'Notifications work');
      const rows = desktop.page.getByRole('list', { name: 'Devices with push notifications' }).getByRole('listitem');
      await rows.filter({ hasNotText: 'This device' }).getByRole('button', { name: 'Remove' }).click();
      await rows.nth(1).waitFor({ state: 'detached' });
      await phone.page.reload();
      await until(() => !phone.device.channel());
      await phone.page.getByRole('checkbox', { name: 'Notify me about new messages', checked: false }).waitFor();

      await desktop.page.goto('/licences.txt');
      await desktop.page.context().clearCookies();
      await desktop.page.request.post('/v1/sign-in/demo', { headers: { origin }, data: { name: 'alice' } });
      await desktop.page.goto('/');
      await until(async () => !desktop.device.channel() && !(await desktop.device.shown()).length);
      assert.deepEqual(people.errors, []);
    });

    test('Firefox subscribes, and receives a push with no page open', { skip: firefoxSkipReason }, async context => {
      const { wsServer } = createRequire(`${process.cwd()}/package.json`)('playwright-core/lib/utilsBundle') as {
        wsServer: new (options: object) => EventEmitter;
      };
      const server = createServer().listen(0, '127.0.0.1');
      context.after(() => void server.close());
      await once(server, 'listening');
      new wsServer({ server }).on('connection', (socket: EventEmitter & { send(text: string): void }) =>
        socket.on('message', frame => service.handleFrame(String(frame), reply => socket.send(JSON.stringify(reply)))),
      );
      const room = await createNotifyAllRoom('foxes', 'dave');
      const dave = await openFirefox(`${origin}/settings`, {
        'dom.push.connection.enabled': true,
        'dom.push.serverURL': `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`,
        'dom.push.testing.allowInsecureServerURL': true,
        'permissions.default.desktop-notification': 1,
        'alerts.useSystemBackend': false,
      });
      context.after(dave.close);
      await dave.click('.demo button', 'dave');
      await dave.waitFor('.choice-line', 'Notify me about');
      await dave.evaluate(`document.querySelector('[name=notify]').click()`);
      await dave.waitFor('p', ENABLED_TEXT);
      await dave.navigate(`${origin}/licences.txt`);
      await cluster.send('alice', room, 'over the wire');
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
        person: await cluster.personId('alice'),
      });
      const room = opened.room.id;
      const quietTimes = () =>
        cluster.call<{ end?: string; takesUrgent?: boolean }>('nick', 'AccountService/GetQuietTimes', { room });
      const { page, device } = await enablePush('alice');
      await page.locator('input[type=time]').first().fill(inHours(-2));
      await page.locator('input[type=time]').last().fill(inHours(2));
      await until(async () => (await quietTimes()).end);
      await page.goto('about:blank');

      const nick = await people.openAs('nick', { path: `/rooms/${room}`, timezoneId: 'America/Denver' });
      const notifyAnyway = nick.getByRole('button', { name: 'Notify anyway' });
      await nick.getByText('has paused notifications').waitFor();
      await sendMessage(nick, 'the plant is down');
      await notifyAnyway.click();
      await waitForNotification(device, 'Urgent: the plant is down');

      await page.goto('/settings');
      await page.getByLabel('Allow urgent direct messages').uncheck();
      await until(async () => !(await quietTimes()).takesUrgent);
      await sendMessage(nick, 'hello?');
      await waitForMessage(nick, 'hello?');
      await notifyAnyway.waitFor({ state: 'detached' });
      await Promise.all([page, nick].map(open => open.context().close()));
    });

    test('an iPhone user is asked to add the page to the home screen', async () => {
      const asSafari = 'delete window.Notification; navigator.standalone = false';
      const page = await people.openAs('erin', {
        ...PHONE,
        path: '/settings',
        prepare: page => page.addInitScript(asSafari),
      });
      await page.getByText('Add to Home Screen').waitFor();
    });
  });

  test('offline messages are reported as unsent, then sent in order with the page closed', async () => {
    const room = await createNotifyAllRoom('tunnel', 'erin');
    const { page, device } = await enablePush('erin');
    await page.goto(`/rooms/${room}`);
    await page.getByRole('button', { name: 'Formatting' }).waitFor();
    for (const router of ['router1', 'router2']) cluster.controlProcess('kill', router);
    for (const text of ['one', 'two']) await sendMessage(page, text);
    await waitUntilStored(page, 'unsent', 'two');
    await page.goto('about:blank');
    await waitForNotification(device, 'an unsent message');

    for (const router of ['router1', 'router2']) cluster.controlProcess('restart', router);
    await cluster.send('alice', room, 'still there?');
    await until(async () => (await device.shown()).every(({ body }) => !body.includes('unsent')));
    const sentTexts = async () => (await cluster.history('alice', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(await sentTexts(), ['still there?', 'one', 'two']);
    await page.goto(`/rooms/${room}`);
    await sendMessage(page, 'three');
    await waitForMessage(page, 'three');
    assert.deepEqual(await sentTexts(), ['still there?', 'one', 'two', 'three']);
  });
});
