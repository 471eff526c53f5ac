import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE } from '../people.ts';
import { button } from '../sidebar.ts';

export function language(world: () => { cluster: Cluster; people: People }): void {
  test('only the user’s language is cached, and another is used if it fails to load', async () => {
    const { cluster, people } = world();
    await cluster.createRoom('Lager', ['dora']);
    const dora = await people.openAs('dora', { ...PHONE, locale: 'de-DE' });
    await button(dora, 'Neue Nachricht').tap();
    await dora.getByText('für einen Gruppenchat').waitFor();
    const cached = await dora.evaluate(async () => {
      await navigator.serviceWorker.ready;
      const cache = await caches.open((await caches.keys())[0] ?? '');
      return (await cache.keys()).flatMap(({ url }) => /words-(\w+)-/.exec(url)?.[1] ?? []);
    });
    assert.deepEqual(cached, ['de']);
    const other = await people.openAs('dora', {
      serviceWorkers: 'block',
      prepare: page => page.route('**/words-en-*', route => route.abort()),
    });
    await button(other, 'Neue Nachricht').waitFor();
    await Promise.all([dora, other].map(page => page.context().close()));
  });
}
