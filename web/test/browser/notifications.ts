// Tests desktop notifications. A test cannot see the browser's real notifications, so a stub in the page records them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { type People, waitForMessage } from './people.ts';

interface CaughtNotification {
  body: string;
  renotify: boolean;
  isClosed: boolean;
}
declare const caughtNotifications: CaughtNotification[];

export function catchNotifications(): void {
  localStorage.setItem('hansard.preferences', JSON.stringify({ notify: true }));
  const caughtNotifications: CaughtNotification[] = [];
  class Notification {
    static permission = 'granted';
    readonly close: () => void;
    constructor(_: string, { body, renotify }: CaughtNotification) {
      const notification = { body, renotify, isClosed: false };
      caughtNotifications.push(notification);
      this.close = () => {
        notification.isClosed = true;
      };
    }
  }
  Object.assign(window, { caughtNotifications, Notification });
}

export function notifications(world: () => { cluster: Cluster; people: People }): void {
  test('each reply in the user’s thread notifies, and reading closes the notification', async () => {
    const { cluster, people } = world();
    const [room, other] = [
      await cluster.createRoom('bells', ['nora', 'bob']),
      await cluster.createRoom('calm', ['nora']),
    ];
    const threadSeq = String(await cluster.send('nora', room, 'When are we closed?'));
    const nora = await people.openAs('nora', {
      path: `/rooms/${room}`,
      serviceWorkers: 'block',
      prepare: page => page.addInitScript(catchNotifications),
    });
    await waitForMessage(nora, 'When are we closed?');
    await nora.locator(`.room-link[href="/rooms/${other}"]`).click();
    await nora.getByText('created the room calm').waitFor();
    await cluster.send('bob', room, 'not in a thread');
    const replies = ['24. Dezember', 'and the day after'];
    for (const [index, text] of replies.entries()) {
      await cluster.call('bob', 'MessageService/SendMessage', { room, threadSeq, text });
      await nora.waitForFunction(index => caughtNotifications[index], index);
    }
    const expected = replies.map(body => ({ body, renotify: true, isClosed: false }));
    assert.deepEqual(await nora.evaluate(() => caughtNotifications), expected);
    await nora.locator(`.room-link[href="/rooms/${room}"]`).click();
    await nora.waitForFunction(() => caughtNotifications.at(-1)?.isClosed);
    await nora.context().close();
  });
}
