// Checks in Chromium that a device misses nothing when its push service misbehaves, and that the test notification
// names the step that failed.
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import type { ListPushSubscriptionsResponseJson } from '../../src/gen/hansard/v1/push_pb.ts';
import { Cluster, program } from '../browser/cluster.ts';
import { People } from '../browser/people.ts';
import { attachDevice, type Device } from './device.ts';
import { PushService } from './service.ts';
import { until } from './until.ts';
import { VENDORS, type Vendor } from './vendors.ts';

const NAMES = ['alice', 'expired', 'changed', 'offline', 'busy', 'reader', 'tester', 'partial', 'rekeyed'];
const ENABLED_TEXT = 'This device receives notifications';
const folder = mkdtempSync(join(tmpdir(), 'hansard-push-'));
let cluster: Cluster;
let people: People;
let service: PushService;
let worker: ChildProcess;

const listSubscriptions = (name: string) =>
  cluster.call<ListPushSubscriptionsResponseJson>(name, 'AccountService/ListPushSubscriptions');

/** Starts a push worker with a new VAPID key. */
async function startWorker(): Promise<void> {
  const [key, { serverKey }] = [join(folder, `${crypto.randomUUID()}.key`), await listSubscriptions('alice')];
  execFileSync(program, ['key', 'vapid', key]);
  const flags = [`--config=${join(folder, 'data/dev/worker.toml')}`, `--vapid-key=${key}`];
  const trust = ['--contact=mailto:it@example.com', `--push-hosts=${service.host}`, `--push-ca=${service.ca}`];
  worker = spawn(program, ['worker', 'push', ...flags, ...trust], { stdio: 'ignore' });
  await until(async () => (await listSubscriptions('alice')).serverKey !== serverKey);
}

async function expectTestResult(page: Page, text: string): Promise<void> {
  await page.getByRole('button', { name: 'Send a test notification' }).click();
  await page.getByRole('status').getByText(text).waitFor();
}

/** Halves the time for which the page waits for a test notification. */
const speedUpClock = (page: Page): Promise<void> =>
  page.evaluate(() => {
    const [now, start] = [Date.now, Date.now()];
    Date.now = () => start + (now() - start) * 2;
  });

async function signIn(name: string, vendor?: Vendor): Promise<{ page: Page; device: Device }> {
  const page = await people.openAs('', { path: '/licences.txt', permissions: ['notifications'] });
  const device = await attachDevice(page.context(), new URL(page.url()).origin, service, vendor);
  await page.goto('/settings');
  await page.locator('.demo button', { hasText: name }).click();
  return { page, device };
}

async function turnOn(page: Page): Promise<void> {
  await page.getByLabel('Notify me about new messages').click();
  await page.getByText(ENABLED_TEXT).waitFor();
}

/** Turns on notifications for a room's messages, and closes the page. */
async function leaveSubscribed(name: string, vendor?: Vendor) {
  const room = await createRoom(name, name);
  const { page, device } = await signIn(name, vendor);
  await turnOn(page);
  await page.goto('about:blank');
  return { room, page, device, channel: device.channel() ?? assert.fail() };
}

async function createRoom(name: string, reader: string): Promise<string> {
  const room = await cluster.createRoom(name, ['alice', reader]);
  await cluster.call(reader, 'RoomService/SetRoomNotify', { room, notify: 'ROOM_NOTIFY_ALL' });
  return room;
}

/** Reminder times are rounded down to seconds, and a device ignores those from before it subscribed. */
const nextSecond = (): Date => new Date(Date.now() + 1000);
const bodies = async (device: Device): Promise<string[]> => (await device.shown()).map(({ body }) => body).sort();
const waitForNotification = (device: Device, text: string) =>
  until(async () => (await bodies(device)).some(body => body.includes(text)));

describe('web push recovery', () => {
  before(async () => {
    service = await PushService.start(folder);
    cluster = await Cluster.start(join(folder, 'data'), ['--nodes=1', '--shards=1', '--no-search', '--no-push']);
    const router = join(folder, 'data/dev/router1.toml');
    const settings = readFileSync(router, 'utf8');
    writeFileSync(router, settings.replace(/demo_people.*/, `demo_people = ${JSON.stringify(NAMES)}`));
    cluster.controlProcess('restart', 'router1');
    people = await People.start(cluster);
    await startWorker();
  });
  after(async () => {
    worker?.kill();
    await people?.browser.close();
    await cluster?.stop();
    service?.close();
  });

  describe('while the worker runs', { concurrency: 3 }, () => {
    test('the test notification names the step that failed', async () => {
      const { page, device } = await signIn('tester', VENDORS.apple);
      const expectResult = (text: string) => expectTestResult(page, text);
      await expectResult('Notifications are off on this device');
      await turnOn(page);
      await expectResult('The notification reached this device');
      device.channel()?.nextReplies.push(VENDORS.apple.badToken, VENDORS.apple.expired);
      await expectResult('HTTP 403: BadJwtToken');
      await expectResult("had ended this device's subscription");
      device.channel()?.nextReplies.push(VENDORS.apple.throttled);
      await expectResult('busy or unavailable');
      await speedUpClock(page);
      device.channel()?.goOffline();
      await expectResult("this device didn't receive it");
    });

    test('a subscription that the service ends is renewed at the next visit', async () => {
      const { room, page, device, channel } = await leaveSubscribed('expired');
      channel.nextReplies.push(channel.vendor.expired);
      await cluster.send('alice', room, 'one');
      await until(async () => !(await listSubscriptions('expired')).subscriptions);
      await page.goto('/settings');
      await page.getByText(ENABLED_TEXT).waitFor();
      assert.notEqual(device.channel()?.endpoint, channel.endpoint);
      await page.goto('about:blank');
      await cluster.send('alice', room, 'two');
      await waitForNotification(device, 'two');
    });

    test('the service worker renews a subscription, unless the user has removed the device', async () => {
      const { room, page, device, channel } = await leaveSubscribed('changed');
      channel.goOffline();
      await cluster.send('alice', room, 'missed');
      await device.dropSubscription();
      await waitForNotification(device, 'missed');
      await cluster.send('alice', room, 'next');
      await waitForNotification(device, 'next');

      const { credential } = (await listSubscriptions('changed')).subscriptions?.[0] ?? {};
      await cluster.call('changed', 'AccountService/UnsubscribePush', { credential });
      await device.dropSubscription();
      // Listing waits for the service worker's lock.
      await device.shown();
      assert.equal((await listSubscriptions('changed')).subscriptions, undefined);

      await page.context().clearCookies();
      await device.dropSubscription();
      await waitForNotification(device, 'Open Hansard to resume');
    });

    test('the only push that a service keeps shows all rooms and reminders', async () => {
      const { room, device, channel } = await leaveSubscribed('offline', VENDORS.microsoft);
      channel.goOffline();
      const seqs = [await cluster.send('offline', room, 'tea'), await cluster.send('offline', room, 'toast')];
      for (let at = 0; at < 7; at++)
        await cluster.send('alice', await createRoom(`room${at}`, 'offline'), `text ${at}`);
      for (const seq of seqs)
        await cluster.call('offline', 'MessageService/SaveMessage', { room, seq, remindAt: nextSecond() });
      await until(() => channel.storedTexts().includes('messages'));
      await cluster.call('offline', 'AccountService/TestPush');
      await until(() => channel.storedTexts().includes('test'));
      channel.goOnline();
      await waitForNotification(device, 'text 6');
      const texts = [2, 3, 4, 5, 6].map(at => `text ${at}`);
      const expected = ['New messages', 'Notifications work on this device.', 'tea', ...texts, 'toast'];
      assert.deepEqual(await bodies(device), expected);
    });

    test('rooms on an unreachable shard are announced, even if another room has a message', async () => {
      const { room, page, device } = await leaveSubscribed('partial');
      await page
        .context()
        .serviceWorkers()[0]
        ?.evaluate(() => {
          const original = fetch;
          globalThis.fetch = async (url, init) => {
            const response = await original(url, init);
            if (!String(url).endsWith('/ListNotifications')) return response;
            return Response.json({ ...(await response.json()), incomplete: true });
          };
        });
      await cluster.send('alice', room, 'reachable');
      await waitForNotification(device, 'New messages');
      assert.deepEqual(await bodies(device), ['New messages', 'reachable']);
    });

    test('a reminder shows no messages to a busy user', async () => {
      const { room, device } = await leaveSubscribed('busy');
      await cluster.call('busy', 'PersonService/SetAbsence', { absence: { availability: 'AVAILABILITY_BUSY' } });
      const seq = await cluster.send('busy', room, 'tea');
      await cluster.send('alice', room, 'not now');
      await cluster.call('busy', 'MessageService/SaveMessage', { room, seq, remindAt: nextSecond() });
      await waitForNotification(device, 'tea');
      assert.deepEqual(await bodies(device), ['tea']);
    });

    test('a push shows something even if its message was read or the router refuses', async () => {
      const { room, page, device, channel } = await leaveSubscribed('reader');
      channel.goOffline();
      const seq = await cluster.send('alice', room, 'one');
      await until(() => channel.requestTimes.length);
      await cluster.call('reader', 'MessageService/MarkRead', { room, seq });
      channel.goOnline();
      await waitForNotification(device, 'Nothing new');

      await page.context().clearCookies();
      await cluster.send('alice', room, 'two');
      await cluster.call('reader', 'MessageService/SaveMessage', { room, seq, remindAt: nextSecond() });
      await until(async () => (await bodies(device)).join().match(/New messages.*Reminder/));
    });
  });

  test('a test detects a stopped worker, and a new key renews the subscription', async () => {
    const { page, device } = await signIn('rekeyed');
    await turnOn(page);
    const before = device.channel();
    worker.kill();
    await once(worker, 'exit');
    await speedUpClock(page);
    await expectTestResult(page, 'check that the push worker is running');
    await startWorker();
    await page.reload();
    await page.getByText(ENABLED_TEXT).waitFor();
    await expectTestResult(page, 'The notification reached this device');
    assert.notDeepEqual(device.channel()?.serverKey, before?.serverKey);
  });
});
