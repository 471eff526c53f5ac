// Tests desktop notifications. A test cannot see the browser's real notifications, so a stub in the page records them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { hears, type People } from './people.ts';

interface Told {
  body: string;
  renotify: boolean;
  isClosed: boolean;
}
declare const caughtNotifications: Told[];

export function catchNotifications(): void {
  localStorage.setItem('hansard.preferences', JSON.stringify({ notify: true }));
  const caughtNotifications: Told[] = [];
  class Notification {
    static permission = 'granted';
    readonly close: () => void;
    constructor(_: string, { body, renotify }: Told) {
      const one = { body, renotify, isClosed: false };
      caughtNotifications.push(one);
      this.close = () => {
        one.isClosed = true;
      };
    }
  }
  Object.assign(window, { caughtNotifications, Notification });
}

export function notifications(world: () => { cluster: Cluster; people: People }): void {
  test('each reply in the user’s thread notifies, and reading closes the notification', async () => {
    const { cluster, people } = world();
    const [room, other] = [await cluster.room('bells', ['nora', 'bob']), await cluster.room('calm', ['nora'])];
    const threadSeq = String(await cluster.say('nora', room, 'When are we closed?'));
    const nora = await people.sit('nora', {
      path: `/rooms/${room}`,
      serviceWorkers: 'block',
      prepare: page => page.addInitScript(catchNotifications),
    });
    await hears(nora, 'When are we closed?');
    await nora.locator(`.room-link[href="/rooms/${other}"]`).click();
    await nora.getByText('created the room calm').waitFor();
    await cluster.say('bob', room, 'not in a thread');
    const answers = ['24. Dezember', 'and the day after'];
    for (const [at, text] of answers.entries()) {
      await cluster.call('bob', 'MessageService/SendMessage', { room, threadSeq, text });
      await nora.waitForFunction(at => caughtNotifications[at], at);
    }
    const wanted = answers.map(body => ({ body, renotify: true, isClosed: false }));
    assert.deepEqual(await nora.evaluate(() => caughtNotifications), wanted);
    await nora.locator(`.room-link[href="/rooms/${room}"]`).click();
    await nora.waitForFunction(() => caughtNotifications.at(-1)?.isClosed);
    await nora.context().close();
  });
}
