import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { field, hears, type People, write } from '../people.ts';
import { button } from '../sidebar.ts';

export function mentions(world: () => { cluster: Cluster; people: People }): void {
  test('the composer asks before mentioning a large room or a non-member', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('town hall', ['mika']);
    const join = (_: unknown, at: number) => cluster.call(`townie${at}`, 'RoomService/JoinRoom', { room });
    await Promise.all(Array.from({ length: 20 }, join));
    await cluster.call('quentin', 'PersonService/SetProfile', { name: 'Quentin Marsh' });
    const mika = await people.sit('mika', { path: `/rooms/${room}` });
    const question = mika.getByRole('dialog');
    await button(mika, 'Formatting').waitFor();
    await field(mika).pressSequentially('```\nls -l\n```\n');
    await hears(mika, 'ls -l');

    await write(mika, '@channel lunch?');
    await question.getByText('will notify up to 20 people').waitFor();
    await button(question, 'Cancel').click();
    await field(mika).pressSequentially(' :tada:');
    await mika.waitForFunction(() => document.querySelector('textarea')?.value.endsWith('🎉'));
    await field(mika).press('Enter');
    await button(question, 'Send').click();
    await hears(mika, 'lunch?');
    assert.equal(
      await mika.locator('[data-seq] .mention.own').evaluate(one => getComputedStyle(one).display),
      'inline',
    );

    await field(mika).fill('@quentin m');
    await mika.getByRole('option', { name: 'Quentin Marsh not in this room' }).click();
    await field(mika).press('Enter');
    await question.getByLabel('Invite Quentin Marsh first').check();
    await button(question, 'Send').click();
    await hears(mika, '@Quentin Marsh');
    const said = (await cluster.history('mika', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(said, ['```\nls -l\n```', '@channel lunch? 🎉', '@Quentin Marsh']);
    const told = await cluster.call<{ mentions: { event: { text: string } }[] }>(
      'quentin',
      'MessageService/ListMentions',
    );
    assert.equal(told.mentions[0]?.event.text, '@Quentin Marsh');

    await button(mika, 'Attach files').waitFor();
    await field(mika).evaluate(field => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'a line of a log\n'.repeat(3000));
      field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await mika.locator('.tray').getByText('text.txt').waitFor();
    await mika.context().close();
  });
}
