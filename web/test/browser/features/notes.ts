import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, sendMessage, waitForMessage } from '../people.ts';
import { button, pickUser, roomLink, section } from '../sidebar.ts';

export function notes(world: () => { cluster: Cluster; people: People }): void {
  test('notes to self open the same searchable conversation from every entry point', async () => {
    const { cluster, people } = world();
    await cluster.personId('nuria');
    const nuria = await people.openAs('nuria');
    await button(nuria, 'New message').click();
    await nuria.getByText('up to 6').waitFor();
    await pickUser(nuria, 'nuria');
    await nuria.getByText("your notes are stored in your company's audit log").waitFor();
    const room = nuria.url().split('/').at(-1) ?? '';
    await sendMessage(nuria, 'Ask for a mockup');
    await waitForMessage(nuria, 'Ask for a mockup');
    const file = { name: 'sketch.txt', mimeType: 'text/plain', buffer: Buffer.from('a box') };
    await nuria.getByLabel('Attach files').first().setInputFiles(file);
    await nuria.getByText(file.name).waitFor();
    await sendMessage(nuria, 'The mockups');
    await waitForMessage(nuria, 'The mockups');

    await nuria.getByRole('link', { name: 'Directory' }).click();
    await nuria.getByRole('searchbox').fill('nuria');
    await button(nuria, 'Notes to self').click();
    await waitForMessage(nuria, 'The mockups');

    await cluster.waitIndexed('nuria', room, 'mockups');
    await nuria.getByRole('link', { name: 'Search in this room' }).click();
    const hits = nuria.locator('.hits a');
    await nuria.getByRole('searchbox').fill('mockup');
    await hits.locator('mark', { hasText: 'mockups' }).waitFor();
    assert.equal(await hits.count(), 2);
    await nuria.getByRole('searchbox').fill('mock has:f');
    await nuria.getByRole('option', { name: 'Has a file' }).click();
    await hits.nth(1).waitFor({ state: 'detached' });
    await hits.locator('.hit-file', { hasText: file.name }).waitFor();
    await nuria.goto('/search?text=mock&best=');
    await hits.nth(1).waitFor();

    await nuria.keyboard.press('Control+k');
    await nuria.keyboard.type('nuria');
    await nuria.getByRole('option', { name: 'nuria Notes to self' }).click();
    await waitForMessage(nuria, 'The mockups');
    assert.deepEqual(await section(nuria, 'Direct messages').getByRole('link').allInnerTexts(), ['Notes to self']);
    await nuria.context().close();
  });

  test('a group DM that all others have left does not become the notes to self', async () => {
    const { cluster, people } = world();
    const others = ['nils', 'noor'];
    const ids = await Promise.all(others.map(name => cluster.personId(name)));
    const { room } = await cluster.call<{ room: { id: string } }>('nadia', 'RoomService/OpenGroupTalk', {
      people: ids,
    });
    await cluster.send('nils', room.id, 'We are off');
    const nadia = await people.openAs('nadia', { path: `/rooms/${room.id}` });
    await waitForMessage(nadia, 'We are off');
    await cluster.waitUntilRead('nadia', room.id);
    for (const name of others) await cluster.call(name, 'RoomService/LeaveRoom', { room: room.id });
    await roomLink(nadia, room.id).getByText('Group DM (only you)').waitFor();
    assert.equal(await nadia.getByText('This is your own space').count(), 0);

    await nadia.keyboard.press('Control+k');
    await nadia.keyboard.type('notes');
    await nadia.getByRole('option', { name: 'Notes to self' }).click();
    await nadia.getByText('This is your own space').waitFor();
    assert.ok(!nadia.url().includes(room.id));
    const titles = await section(nadia, 'Direct messages').getByRole('link').allInnerTexts();
    assert.deepEqual(titles.sort(), ['Group DM (only you)', 'Notes to self']);
    await nadia.context().close();
  });
}
