// A message is read only when a user who is present could see it. Promise counts-are-right.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { startProxy } from '../../offices/proxy.ts';
import type { Cluster } from '../cluster.ts';
import { catchNotifications } from '../notifications.ts';
import { type PageOptions, type People, PHONE, waitForMessage, waitUntilInView } from '../people.ts';
import { Recorder } from '../recorder.ts';
import { button, roomLink } from '../sidebar.ts';

declare const caughtNotifications: { body: string }[];

/** More messages than a window holds. */
const MANY = 40;
const HOUR_MS = 3_600_000;

const setFocus = (page: Page, hasFocus: boolean): Promise<void> =>
  page.evaluate(hasFocus => {
    document.hasFocus = () => hasFocus;
    dispatchEvent(new Event(hasFocus ? 'focus' : 'blur'));
  }, hasFocus);

const notified = (page: Page): Promise<string[]> => page.evaluate(() => caughtNotifications.map(({ body }) => body));

/** Waits until the list shows the divider, with the first unseen message below it and more out of view. */
async function waitAtDivider(list: Locator): Promise<void> {
  await button(list, 'Jump to latest').waitFor();
  await waitUntilInView(list.locator('.row:has(.new-line)', { hasText: 'first unseen' }));
}

export function unseen(world: () => { cluster: Cluster; people: People }): void {
  async function open(context: TestContext, person: string, options: PageOptions): Promise<Page> {
    const page = await world().people.openAs(person, { serviceWorkers: 'block', ...options });
    context.after(() => page.context().close());
    return page;
  }

  /** Returns a room in which ursula has a page open, and has read everything. */
  async function openReadRoom(context: TestContext, name: string, options: PageOptions = {}) {
    const { cluster } = world();
    const room = await cluster.createRoom(name, ['udo', 'ursula']);
    const seq = await cluster.send('udo', room, 'good evening');
    await cluster.call('ursula', 'MessageService/MarkRead', { room, seq: String(seq) });
    const page = await open(context, 'ursula', { path: `/rooms/${room}`, ...options });
    await waitForMessage(page, 'good evening');
    return { room, seq, page };
  }

  async function sendUnseen(room: string, fields = {}): Promise<void> {
    const send = (text: string) => world().cluster.call('udo', 'MessageService/SendMessage', { room, text, ...fields });
    await send('first unseen');
    await Promise.all(Array.from({ length: MANY }, (_, index) => send(`night\n\n${index}`)));
  }

  /** Returns page options for a device whose network can be switched off. */
  async function switchable(context: TestContext) {
    const proxy = await startProxy(world().cluster.pageUrl(0));
    context.after(proxy.close);
    // A test can reach only a dedicated worker.
    const prepare = async (page: Page): Promise<void> => {
      await page.addInitScript(() => Reflect.deleteProperty(window, 'SharedWorker'));
      await page.addInitScript(catchNotifications);
    };
    const down = async (page: Page): Promise<void> => {
      // The session would otherwise fail over to a router that is not behind the proxy.
      await page.workers()[0]?.evaluate(() => {
        globalThis.WebSocket = class extends WebSocket {
          constructor(_: string | URL, protocols?: string | string[]) {
            super(`ws://${location.host}/v1/connect`, protocols);
          }
        };
      });
      proxy.pause();
      await page.locator('.offline p').waitFor();
    };
    return { options: { baseURL: proxy.address, prepare }, down, up: proxy.resume };
  }

  test('unseen messages of a reconnect stay unread below the divider', async context => {
    const { cluster } = world();
    const { options, down, up } = await switchable(context);
    const { room, page } = await openReadRoom(context, 'night shift', options);
    await down(page);
    await sendUnseen(room);
    up();
    await waitAtDivider(page.locator('.room-main'));
    assert.ok((await cluster.unreadCount('ursula', room)) > 0);
    await button(page, 'Jump to latest').click();
    await cluster.waitUntilRead('ursula', room);
  });

  test('unseen messages of a window without the focus stay unread below the divider', async context => {
    const { room, page } = await openReadRoom(context, 'other window');
    await setFocus(page, false);
    await sendUnseen(room);
    await waitAtDivider(page.locator('.room-main'));
    assert.equal(await world().cluster.unreadCount('ursula', room), MANY + 1);
    await setFocus(page, true);
    await page.waitForFunction(() => sessionStorage.getItem('hansard.seen'));
    await waitAtDivider(page.locator('.room-main'));
    assert.ok((await world().cluster.unreadCount('ursula', room)) > 0);
  });

  test('unseen messages behind a panel stay unread below the divider', async context => {
    const { room, page } = await openReadRoom(context, 'covered', PHONE);
    await button(page, 'Pinned messages').tap();
    await sendUnseen(room);
    await roomLink(page, room)
      .getByText(`${MANY + 1} unread`)
      .waitFor({ state: 'attached' });
    await page.goBack();
    await waitAtDivider(page.locator('.room-main'));
  });

  test('unseen replies stay below the divider, in an open thread and when it is opened', async context => {
    const { cluster } = world();
    const room = await cluster.createRoom('long thread', ['udo', 'ursula']);
    const threadSeq = String(await cluster.send('ursula', room, 'Any changes?'));
    const page = await open(context, 'ursula', { path: `/rooms/${room}?thread=${threadSeq}` });
    await page.locator('.thread').getByText('Any changes?').waitFor();
    await setFocus(page, false);
    await sendUnseen(room, { threadSeq });
    await waitAtDivider(page.locator('.thread'));
    await button(page, 'Close').click();
    await cluster.waitApplied();
    await page.locator('.replies').click();
    await waitAtDivider(page.locator('.thread'));
  });

  test('an idle user is away and is notified, and unseen messages stay unread until they return', async context => {
    const { cluster } = world();
    const person = await cluster.personId('ulla');
    const { room } = await cluster.call<{ room: { id: string } }>('ulf', 'RoomService/OpenDirectRoom', { person });
    await cluster.send('ulf', room.id, 'hello');
    const path = `/rooms/${room.id}`;
    const prepare = (page: Page) => Promise.all([page.clock.install(), page.addInitScript(catchNotifications)]);
    const ulla = await open(context, 'ulla', { path, prepare });
    await cluster.waitUntilRead('ulla', room.id);
    const ulf = await open(context, 'ulf', { path, prepare: Recorder.prepare });
    const summary = ulf.locator('.page-head .title p');
    await summary.getByText('Available').waitFor();
    const recorder = new Recorder(ulf);
    await recorder.take();

    await ulla.clock.fastForward(HOUR_MS);
    await summary.getByText('Away').waitFor();
    const calls = (await recorder.take()).filter(frame => JSON.parse(frame).call);
    assert.deepEqual(calls, [], 'a colleague who becomes idle causes no call');
    await cluster.send('ulf', room.id, 'first unseen');
    await ulla.waitForFunction(() => caughtNotifications.length);
    await ulla.locator('.row:has(.new-line)', { hasText: 'first unseen' }).waitFor();
    await ulla.clock.runFor(1000);
    assert.equal(await cluster.unreadCount('ulla', room.id), 1);

    await ulla.mouse.move(600, 300);
    await cluster.waitUntilRead('ulla', room.id);
    await summary.getByText('Available').waitFor();
  });

  test('unseen messages of a reconnect notify once per room, unless it is muted', async context => {
    const { cluster } = world();
    const person = await cluster.personId('uma');
    const [team, muted] = [
      await cluster.createRoom('gap', ['udo', 'uma']),
      await cluster.createRoom('alerts', ['udo', 'uma']),
    ];
    await cluster.call('uma', 'RoomService/SetRoomNotify', { room: muted, notify: 'ROOM_NOTIFY_NOTHING' });
    const mention = (room: string, text: string) =>
      cluster.call('udo', 'MessageService/SendMessage', { room, text, mentions: [person] });
    await mention(team, 'before the visit');
    await cluster.send('udo', muted, 'an alert');
    const { options, down, up } = await switchable(context);
    const page = await open(context, 'uma', { path: '/drafts', ...options });
    await roomLink(page, muted).getByRole('img', { name: 'Muted' }).waitFor();
    await page.waitForFunction(() => document.title.startsWith('(1) '));
    assert.equal(await roomLink(page, muted).getAttribute('class'), 'room-link');

    await down(page);
    const { room } = await cluster.call<{ room: { id: string } }>('udo', 'RoomService/OpenDirectRoom', { person });
    for (const text of ['first DM', 'second DM']) await cluster.send('udo', room.id, text);
    await mention(team, 'a mention');
    await cluster.send('udo', team, 'no mention');
    await mention(muted, 'a muted mention');
    await cluster.waitApplied();
    up();
    await page.waitForFunction(() => caughtNotifications.length >= 2);
    await cluster.send('udo', room.id, 'live');
    await page.waitForFunction(() => caughtNotifications.at(-1)?.body === 'live');
    assert.deepEqual((await notified(page)).sort(), ['a mention', 'live', 'second DM']);
  });
}
