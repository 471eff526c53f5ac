// Where a room opens, and what a reload keeps.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE, waitForFeatures, waitForMessage, waitUntilInView, waitUntilStored } from '../people.ts';
import { button } from '../sidebar.ts';

/** Gives the page a dedicated worker, to which the offline mode applies. */
const prepare = (page: Page): Promise<unknown> =>
  page.addInitScript(() => Reflect.deleteProperty(window, 'SharedWorker'));

export function reloading(world: () => { cluster: Cluster; people: People }): void {
  test('a room that opens just above its end offers to jump there', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('nearly all', ['remo', 'rita']);
    for (let note = 0; note < 4; note++) await cluster.send('remo', room, `note ${note}\n\nwith\n\nlines`);
    const viewport = { width: 390, height: 400 };
    const rita = await people.openAs('rita', { path: `/rooms/${room}`, ...PHONE, viewport });
    context.after(() => rita.context().close());
    await waitForMessage(rita, 'note 3');
    const hiddenPx = await rita.locator('.scroller').evaluate(it => it.scrollHeight - it.scrollTop - it.clientHeight);
    await rita.setViewportSize({ width: 390, height: 400 + Math.round(hiddenPx) - 100 });
    await waitUntilInView(rita.locator('.message', { hasText: 'note 2' }));
    await rita.evaluate(() => new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve, 50))));
    await button(rita, 'Jump to latest').tap();
    await waitUntilInView(rita.locator('.message', { hasText: 'note 3' }));
  });

  test('an offline reload keeps threads, the jump to the end, and what was seen', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('lift', ['remo', 'rita']);
    const threadSeq = String(await cluster.send('rita', room, 'Is it stuck?'));
    await cluster.call('rita', 'MessageService/MarkRead', { room, seq: threadSeq });
    const rita = await people.openAs('rita', { path: `/rooms/${room}`, ...PHONE, prepare });
    context.after(() => rita.context().close());
    // The service worker caches the writing tools when they are next loaded.
    await rita.evaluate(() => navigator.serviceWorker.ready);
    await rita.reload();
    await waitForFeatures(rita);
    await waitForMessage(rita, 'Is it stuck?');
    await rita.locator('.room-foot [role=status]').first().waitFor({ state: 'attached' });
    await rita.evaluate(() => {
      document.hasFocus = () => false;
    });
    await cluster.sendMany('remo', room, 'floor\n\nnumber', 20);
    await cluster.call('remo', 'MessageService/SendMessage', { room, threadSeq, text: 'Yes', alsoInRoom: true });
    const last = Number(threadSeq) + 21;
    await waitUntilStored(rita, 'history', 'Yes');
    await waitUntilStored(rita, 'last', `"replies":[${last}]`);

    await rita.context().setOffline(true);
    await rita.reload();
    await rita.locator('.new-line').waitFor();
    await button(rita, 'New reply to rita: Is it stuck?').waitFor();
    await rita.getByRole('button', { name: /^1 reply/ }).waitFor();
    await button(rita, 'Jump to latest').tap();
    await rita.waitForFunction(last => sessionStorage.getItem('hansard.seen')?.endsWith(` ${last}`), last);

    await rita.reload();
    await waitUntilInView(rita.locator(`[data-seq="${last}"]`));
    assert.equal(await rita.locator('.new-line').count(), 0);
    assert.equal(await cluster.unreadCount('rita', room), 21, 'the page was offline throughout');
  });
}
