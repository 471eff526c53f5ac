import assert from 'node:assert/strict';
import { test } from 'node:test';
import { generateId } from '../../../src/shared/id.ts';
import type { Cluster } from '../cluster.ts';
import { ownCluster } from '../own-cluster.ts';
import { type People, sendMessage, waitForMessage } from '../people.ts';

const UNAVAILABLE = 'Older messages are temporarily unavailable.';
/** Entries are archived once this many have filled a row of the audit log's hashes. */
const ENTRIES_PER_ROW = 256;

export function archive(world: () => { cluster: Cluster; people: People }): void {
  test('recent messages and sending work while archived history is unavailable', async context => {
    const { cluster, people } = await ownCluster(context, 1, true, ['--archive=0s']);
    const room = await cluster.createRoom('pantry', ['ida', 'bob']);
    const body = { room, text: 'old marmalade', mentions: [await cluster.personId('ida')] };
    const { seq } = (await cluster.call<{ commit: { seq: string } }>('bob', 'MessageService/SendMessage', body)).commit;
    await cluster.call('ida', 'MessageService/PinMessage', { room, targetSeq: seq });
    await cluster.call('bob', 'MessageService/SaveMessage', { room, seq });
    await cluster.send('bob', room, 'recent jam');
    await cluster.waitIndexed('ida', room, 'marmalade');
    await cluster.sendMany('carol', await cluster.createRoom('filler', ['carol']), 'filler', ENTRIES_PER_ROW);
    await cluster.waitArchived();
    cluster.setHistoryAvailable(false);

    // Her read mark is in the archive.
    const ida = await people.openAs('ida', { path: `/rooms/${room}` });
    const inRoom = ida.locator('.room-main').getByRole('status').filter({ hasText: UNAVAILABLE });
    await waitForMessage(ida, 'recent jam');
    await inRoom.waitFor();
    await sendMessage(ida, 'during the outage');
    await waitForMessage(ida, 'during the outage');
    await ida.getByRole('button', { name: 'Pinned messages' }).click();
    await ida.locator('aside').getByText(UNAVAILABLE).waitFor();
    await ida.goto('/mentions');
    await ida.getByText(UNAVAILABLE).waitFor();
    await ida.goto('/search?text=marmalade');
    await ida.getByText('These results are incomplete').waitFor();
    const bob = await people.openAs('bob', { path: '/saved' });
    await bob.getByText(UNAVAILABLE).waitFor();
    await bob.context().close();

    // A reply to an archived message does not hold up later messages.
    await ida.goto(`/rooms/${room}/${seq}?thread=${seq}`);
    await ida.locator('.thread').getByText(UNAVAILABLE).waitFor();
    await ida.locator('.thread').getByRole('textbox').fill('late reply');
    await ida.locator('.thread').getByRole('textbox').press('Enter');
    await ida.locator('.room-main').getByRole('textbox').fill('after the reply');
    await ida.locator('.room-main').getByRole('textbox').press('Enter');
    await waitForMessage(ida, 'after the reply');

    cluster.setHistoryAvailable(true);
    // A node remembers a failed read of the stores for a moment.
    while (!(await cluster.history('ida', room).catch(() => undefined))) await cluster.waitApplied();
    await ida.locator('.room-main .refused').getByRole('button', { name: 'Try again' }).click();
    await ida.locator('.thread').getByRole('button', { name: 'Try again' }).click();
    await ida.locator('.thread').getByText('late reply').waitFor();
    await ida.locator('.room-main .message', { hasText: 'old marmalade' }).or(inRoom).first().waitFor();
    if (await inRoom.isVisible()) await inRoom.getByRole('button').click();
    await ida.locator('.room-main .message', { hasText: 'old marmalade' }).first().waitFor();
    await inRoom.waitFor({ state: 'detached' });
  });

  test('an old message in the outbox is resent only on request, and with its id', async context => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('attic', ['odile']);
    const [id, text, person] = [generateId(), 'from last winter', await cluster.personId('odile')];
    await cluster.call('odile', 'MessageService/SendMessage', { requestId: id, room, text });
    const page = await people.openAs('odile', { path: `/rooms/${room}` });
    context.after(() => page.context().close());
    await waitForMessage(page, text);
    const written = Date.now() - 31 * 86_400_000;
    await page.evaluate(
      unsent =>
        new Promise(resolve => {
          const opening = indexedDB.open('hansard');
          opening.onsuccess = () => {
            const transaction = opening.result.transaction('unsent', 'readwrite');
            transaction.objectStore('unsent').add(unsent);
            transaction.oncomplete = () => resolve(opening.result.close());
          };
        }),
      { id, person, room, method: 'MessageService/SendMessage', body: { text }, written },
    );
    await page.reload();
    await page.getByText('may have been sent already').waitFor();
    await page.getByRole('button', { name: 'Try again' }).click();
    await sendMessage(page, 'next');
    await waitForMessage(page, 'next');
    await page.waitForFunction(() => !document.querySelector('.unsent'));
    const texts = (await cluster.history('odile', room)).flatMap(event => event.text || []);
    assert.deepEqual(texts, [text, 'next']);
  });
}
