import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { composer, type People, sendMessage, waitForMessage } from '../people.ts';
import { button } from '../sidebar.ts';

export function mentions(world: () => { cluster: Cluster; people: People }): void {
  test('the composer asks before mentioning a large room or a non-member', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('town hall', ['mika']);
    const join = (_: unknown, index: number) => cluster.call(`townie${index}`, 'RoomService/JoinRoom', { room });
    await Promise.all(Array.from({ length: 20 }, join));
    await cluster.call('quentin', 'PersonService/SetProfile', { name: 'Quentin Marsh' });
    const mika = await people.openAs('mika', { path: `/rooms/${room}` });
    const dialog = mika.getByRole('dialog');
    await button(mika, 'Formatting').waitFor();
    await composer(mika).pressSequentially('```\nls -l\n```\n');
    await waitForMessage(mika, 'ls -l');

    await sendMessage(mika, '@channel lunch?');
    await dialog.getByText('will notify up to 20 people').waitFor();
    await button(dialog, 'Cancel').click();
    await composer(mika).pressSequentially(' :tada:');
    await mika.waitForFunction(() => document.querySelector('textarea')?.value.endsWith('🎉'));
    await composer(mika).press('Enter');
    await button(dialog, 'Send').click();
    await waitForMessage(mika, 'lunch?');
    assert.equal(
      await mika.locator('[data-seq] .mention.own').evaluate(element => getComputedStyle(element).display),
      'inline',
    );

    await composer(mika).fill('@quentin m');
    await mika.getByRole('option', { name: 'Quentin Marsh not in this room' }).click();
    await composer(mika).press('Enter');
    await dialog.getByLabel('Invite Quentin Marsh first').check();
    await button(dialog, 'Send').click();
    await waitForMessage(mika, '@Quentin Marsh');
    const texts = (await cluster.history('mika', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(texts, ['```\nls -l\n```', '@channel lunch? 🎉', '@Quentin Marsh']);
    const response = await cluster.call<{ mentions: { event: { text: string } }[] }>(
      'quentin',
      'MessageService/ListMentions',
    );
    assert.equal(response.mentions[0]?.event.text, '@Quentin Marsh');

    await button(mika, 'Attach files').waitFor();
    await composer(mika).evaluate(field => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'a line of a log\n'.repeat(3000));
      field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await mika.locator('.tray').getByText('text.txt').waitFor();
    await mika.context().close();
  });
}
