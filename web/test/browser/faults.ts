// Promise web-loses-nothing.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import {
  composer,
  messageTexts,
  type People,
  PHONE,
  sendMessage,
  waitForMessage,
  waitUntilInView,
  waitUntilStored,
} from './people.ts';

export function faults(world: () => { cluster: Cluster; people: People }): void {
  test('no message is lost, duplicated or reordered when a node and a router crash', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.createRoom('faults', ['alice', 'bob'])}`;
    const [alice, bob] = await Promise.all([
      people.openAs('alice', { path }),
      people.openAs('bob', { path, router: 1 }),
    ]);
    const expected = Array.from({ length: 60 }, (_, index) => `word ${index}`);
    for (const [index, text] of expected.entries()) {
      if (index === 15) cluster.controlProcess('kill', 'node2');
      if (index === 30) cluster.controlProcess('kill', 'router1');
      await sendMessage(alice, text);
    }
    await waitForMessage(bob, 'word 59');
    await waitForMessage(alice, 'word 59');
    assert.deepEqual(await messageTexts(bob, 'word'), expected);
    assert.deepEqual(await messageTexts(alice, 'word'), expected);
    cluster.controlProcess('restart', 'node2');
    cluster.controlProcess('restart', 'router1');
    await Promise.all([alice.context().close(), bob.context().close()]);
  });

  test('files are sent, shown and downloaded after the router of the page has crashed', async context => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.createRoom('file failover', ['alice'])}`;
    const alice = await people.openAs('alice', { path });
    context.after(() => alice.context().close());
    await alice.evaluate(() => navigator.serviceWorker.ready);
    await alice.reload();
    await sendMessage(alice, 'before the crash');
    await waitForMessage(alice, 'before the crash');
    cluster.controlProcess('kill', 'router1');
    context.after(() => cluster.controlProcess('restart', 'router1'));
    await alice
      .getByLabel('Attach files')
      .first()
      .setInputFiles([
        { name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('the plan') },
        { name: 'site.png', mimeType: 'image/png', buffer: await readFile('test/pictures/rooms-phone.png') },
      ]);
    await sendMessage(alice, 'after the crash');
    await alice.locator('.message[data-seq]').getByRole('img', { name: 'site.png' }).waitFor();
    const download = alice.waitForEvent('download');
    await alice.getByRole('button', { name: 'Download plan.txt' }).click();
    assert.equal(await readFile(await (await download).path(), 'utf8'), 'the plan');
  });

  test('messages written offline survive a reload and are delivered once', async () => {
    const { cluster, people } = world();
    await cluster.createRoom('elsewhere', ['alice']);
    const path = `/rooms/${await cluster.createRoom('no router', ['alice', 'bob'])}`;
    const alice = await people.openAs('alice', { path });
    await sendMessage(alice, 'before');
    await waitForMessage(alice, 'before');
    await alice.evaluate(() => navigator.serviceWorker.ready);
    // Leaving a room stores its loaded messages for offline use.
    await alice
      .getByRole('link', { name: /elsewhere/ })
      .first()
      .click();
    await alice.goBack();
    await waitForMessage(alice, 'before');
    for (const router of ['router1', 'router2']) cluster.controlProcess('kill', router);
    await sendMessage(alice, 'into the void');
    await alice.getByText('offline. 1 message will be sent').waitFor();
    await waitUntilStored(alice, 'last', 'no router');
    await waitUntilStored(alice, 'unsent', 'into the void');
    await alice.reload();
    await waitForMessage(alice, 'before');
    await alice.locator('.unsent', { hasText: 'into the void' }).waitFor();
    // The message menu and the palette load lazily, and must also open offline.
    await alice.locator('.message', { hasText: 'before' }).hover();
    await alice.getByRole('button', { name: 'More', exact: true }).click();
    await alice.getByRole('menuitem', { name: 'Edit', exact: true }).waitFor();
    await alice.keyboard.press('Escape');
    await alice.keyboard.press('Control+k');
    await alice.getByRole('option', { name: 'elsewhere' }).waitFor();
    await alice.keyboard.press('Escape');
    await sendMessage(alice, 'and once more');
    await alice.getByText('offline. 2 messages will be sent').waitFor();
    for (const router of ['router1', 'router2']) cluster.controlProcess('restart', router);
    await waitForMessage(alice, 'and once more');
    assert.deepEqual(await messageTexts(alice, ''), ['before', 'into the void', 'and once more']);
    assert.equal(await composer(alice).inputValue(), '');
    await alice.context().close();
  });

  test('an open room is cached, and pending messages are shown even without the cache', async context => {
    const { cluster, people } = world();
    const unopened = await cluster.createRoom('never opened', ['rhea']);
    const room = await cluster.createRoom('tunnel', ['rhea', 'remy']);
    await cluster.send('remy', room, 'just read');
    const rhea = await people.openAs('rhea', { path: `/rooms/${room}`, ...PHONE });
    context.after(() => rhea.context().close());
    await rhea.evaluate(() => navigator.serviceWorker.ready);
    await waitUntilStored(rhea, 'history', 'just read');
    await waitUntilStored(rhea, 'last', 'never opened');
    for (const router of ['router1', 'router2']) {
      cluster.controlProcess('kill', router);
      context.after(() => cluster.controlProcess('restart', router));
    }
    for (const id of [unopened, room]) {
      await rhea.goto(`/rooms/${id}`);
      await composer(rhea).fill(`pending in ${id}`);
      await rhea.getByRole('button', { name: 'Send', exact: true }).tap();
      await waitUntilStored(rhea, 'unsent', `pending in ${id}`);
      await rhea.reload();
      await waitUntilInView(rhea.locator('.unsent', { hasText: `pending in ${id}` }));
    }
    await waitForMessage(rhea, 'just read');
  });
}
