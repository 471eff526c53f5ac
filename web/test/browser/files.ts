import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { composer, type People, sendMessage } from './people.ts';

/** Large enough to be uploaded in several parts. */
const LARGE_BYTES = 9 * 1024 * 1024;

const hash = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/**
 * Runs in the page, and resolves once all pending writes to the file store are done. An IndexedDB read waits for
 * earlier writes.
 */
const waitForFileStore = (): Promise<void> =>
  new Promise((resolve, reject) => {
    const opening = indexedDB.open('hansard-files');
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      opening.result.transaction('files').objectStore('files').count().onsuccess = () => {
        opening.result.close();
        resolve();
      };
    };
  });

export function files(world: () => { cluster: Cluster; people: People }): void {
  test('uploads resume after a network failure and a reload, then send their message', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.createRoom('files', ['alice', 'bob'])}`;
    const [alice, bob] = await Promise.all([
      people.openAs('alice', { path }),
      people.openAs('bob', { path, router: 1 }),
    ]);
    const large = randomBytes(LARGE_BYTES);
    const picture = await readFile('test/pictures/rooms-phone.png');

    const isPart = (method: string): boolean => method === 'PATCH';
    await alice.route('**/v1/files/*', route => (isPart(route.request().method()) ? route.abort() : route.continue()));
    await alice
      .getByLabel('Attach files')
      .first()
      .setInputFiles([
        { name: 'plan.bin', mimeType: 'application/octet-stream', buffer: large },
        { name: 'site.png', mimeType: 'image/png', buffer: picture },
      ]);
    await alice.getByText('Waiting for connection').first().waitFor();
    await sendMessage(alice, 'The plan, and how it looks');
    await alice.getByText('Sends when the upload finishes').waitFor();
    await alice.evaluate(waitForFileStore);
    await alice.reload();
    await alice.getByText('Sends when the upload finishes').waitFor();
    assert.equal(await composer(alice).inputValue(), 'The plan, and how it looks');
    await alice.unroute('**/v1/files/*');

    await bob.getByRole('img', { name: 'site.png' }).waitFor();
    await bob.locator('.message', { hasText: 'The plan, and how it looks' }).waitFor();
    const downloadStarted = bob.waitForEvent('download');
    await bob.getByRole('button', { name: 'Download plan.bin' }).click();
    const download = await downloadStarted;
    assert.equal(download.suggestedFilename(), 'plan.bin');
    assert.equal(hash(await readFile(await download.path())), hash(large));
    assert.equal(await composer(alice).inputValue(), '');

    // The room's file list shows the files until their message is deleted.
    await bob.getByRole('button', { name: 'Shared files', exact: true }).click();
    await bob.locator('.room-files').getByRole('img', { name: 'site.png' }).waitFor();
    await bob.locator('.room-files a').press('Tab');
    await bob.locator('[aria-label="Download plan.bin"]:focus').waitFor();
    const targetSeq = await bob.locator('.message').getAttribute('data-seq');
    await cluster.call('alice', 'MessageService/RedactMessage', { room: path.split('/')[2], targetSeq });
    await bob.getByText('No files yet').waitFor();
    await Promise.all([alice.context().close(), bob.context().close()]);
  });
}
