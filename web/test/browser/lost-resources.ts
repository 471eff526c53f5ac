// Tests resources that a page can lose without warning: its worker, its storage, and chunks that it has not loaded yet.
//
// Promise web-loses-nothing: Messages are delivered even if the tab that hosts the session crashes, or browser storage
// fails.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { composer, type People, sendMessage, waitForMessage } from './people.ts';

export function lostResources(world: () => { cluster: Cluster; people: People }): void {
  test('another tab continues when the tab that hosts the session crashes', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('crash', ['ida', 'bob']);
    const first = await people.openAs('ida', { path: `/rooms/${room}` });
    await cluster.send('bob', room, 'before');
    await waitForMessage(first, 'before');
    const second = await first.context().newPage();
    const token = cluster.token('ida');
    await second.addInitScript(token => sessionStorage.setItem('hansard.token', token), token);
    await second.goto(`/rooms/${room}`);
    await waitForMessage(second, 'before');
    const crashed = first.waitForEvent('crash');
    const devtools = await first.context().newCDPSession(first);
    devtools.send('Page.crash').catch(() => undefined);
    await crashed;
    await cluster.send('bob', room, 'do you hear me?');
    await sendMessage(second, 'I do');
    await waitForMessage(second, 'do you hear me?').catch(async cause => {
      throw new Error(`The remaining tab shows: ${await second.locator('body').innerText()}`, { cause });
    });
    await waitForMessage(second, 'I do');
    // Closing the context of a crashed page hangs, so the context is left until the browser closes.
    await second.close();
  });

  test('sending works with full storage, and an outdated page offers a reload', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('full', ['ida', 'bob']);
    const ida = await people.openAs('ida', { path: `/rooms/${room}`, serviceWorkers: 'block' });
    await composer(ida).waitFor();
    await ida.evaluate(() => {
      const full = (): never => {
        throw new DOMException('Encountered full disk', 'QuotaExceededError');
      };
      IDBDatabase.prototype.transaction = IDBFactory.prototype.open = full;
    });
    await sendMessage(ida, 'hall 3 is on fire');
    await waitForMessage(ida, 'hall 3 is on fire');
    assert.equal(await composer(ida).inputValue(), '');

    await ida.route('**/assets/*.js', route => route.fulfill({ status: 404 }));
    await ida.getByRole('link', { name: 'Inbox' }).click();
    await ida.getByRole('button', { name: 'Reload' }).waitFor();
    await ida.context().close();
  });
}
