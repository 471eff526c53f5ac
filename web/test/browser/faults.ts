// Promise web-loses-nothing.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { field, hears, type People, textsOf, untilKept, write } from './people.ts';

export function faults(world: () => { cluster: Cluster; people: People }): void {
  test('no message is lost, duplicated or reordered when a node and a router crash', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.room('faults', ['alice', 'bob'])}`;
    const [alice, bob] = await Promise.all([people.sit('alice', { path }), people.sit('bob', { path, router: 1 })]);
    const wanted = Array.from({ length: 60 }, (_, at) => `word ${at}`);
    for (const [at, text] of wanted.entries()) {
      if (at === 15) cluster.command('kill', 'node2');
      if (at === 30) cluster.command('kill', 'router1');
      await write(alice, text);
    }
    await hears(bob, 'word 59');
    await hears(alice, 'word 59');
    assert.deepEqual(await textsOf(bob, 'word'), wanted);
    assert.deepEqual(await textsOf(alice, 'word'), wanted);
    cluster.command('restart', 'node2');
    cluster.command('restart', 'router1');
    await Promise.all([alice.context().close(), bob.context().close()]);
  });

  test('messages written offline survive a reload and are delivered once', async () => {
    const { cluster, people } = world();
    await cluster.room('elsewhere', ['alice']);
    const path = `/rooms/${await cluster.room('no router', ['alice', 'bob'])}`;
    const alice = await people.sit('alice', { path });
    await write(alice, 'before');
    await hears(alice, 'before');
    await alice.evaluate(() => navigator.serviceWorker.ready);
    // Leaving a room stores its loaded messages for offline use.
    await alice
      .getByRole('link', { name: /elsewhere/ })
      .first()
      .click();
    await alice.goBack();
    await hears(alice, 'before');
    for (const router of ['router1', 'router2']) cluster.command('kill', router);
    await write(alice, 'into the void');
    await alice.getByText('offline. 1 message will be sent').waitFor();
    await untilKept(alice, 'last', 'no router');
    await untilKept(alice, 'unsent', 'into the void');
    await alice.reload();
    await hears(alice, 'before');
    await alice.locator('.unsent', { hasText: 'into the void' }).waitFor();
    await write(alice, 'and once more');
    await alice.getByText('offline. 2 messages will be sent').waitFor();
    for (const router of ['router1', 'router2']) cluster.command('restart', router);
    await hears(alice, 'and once more');
    assert.deepEqual(await textsOf(alice, ''), ['before', 'into the void', 'and once more']);
    assert.equal(await field(alice).inputValue(), '');
    await alice.context().close();
  });
}
