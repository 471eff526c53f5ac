import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accessibilityViolations } from '../accessibility.ts';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE } from '../people.ts';
import { button } from '../sidebar.ts';

export function threadsPage(world: () => { cluster: Cluster; people: People }): void {
  test('the threads page updates live and syncs read state across devices', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('removal', ['thea', 'timo']);
    const reply = async (person: string, root: number, text: string): Promise<string> => {
      const body = { room, threadSeq: String(root), text };
      return (await cluster.call<{ commit: { seq: string } }>(person, 'MessageService/SendMessage', body)).commit.seq;
    };
    const [desktop, phone] = await Promise.all([
      people.openAs('thea', { path: '/saved' }),
      people.openAs('thea', { ...PHONE, router: 1 }),
    ]);
    await phone.getByRole('link', { name: 'Threads' }).tap();
    await phone.getByText('No threads yet').waitFor();
    await desktop.getByRole('button', { name: /^Search or jump/ }).click();
    await desktop.getByRole('option', { name: 'Threads' }).click();
    const card = (hasText: string, page = desktop) => page.locator('.followed li', { hasText });

    const van = await cluster.send('thea', room, 'Who has the van?');
    const keys = await cluster.send('timo', room, 'Where are the keys?');
    await reply('timo', await cluster.send('timo', room, 'Not hers'), 'Nor this');
    await cluster.call('thea', 'MessageService/FollowThread', { room, rootSeq: String(keys) });
    await card('the keys').getByText('No replies yet').waitFor();
    await reply('timo', van, 'I do');
    const targetSeq = await reply('timo', van, 'Until Monday');
    await card('Until Monday').getByText('2 new').waitFor();
    await desktop.getByRole('link', { name: 'Threads 2 unread' }).waitFor();
    await cluster.call('timo', 'MessageService/EditMessage', { room, targetSeq, text: 'Until Friday' });
    await card('the van').getByText('Until Friday').waitFor();
    assert.deepEqual(await desktop.locator('.followed p').allInnerTexts(), [
      'Who has the van?',
      'Until Friday',
      'Where are the keys?',
    ]);
    assert.deepEqual(await accessibilityViolations(desktop), []);

    await button(desktop, 'Unread only').click();
    await card('the keys').waitFor({ state: 'detached' });
    await card('Until Friday', phone).getByRole('link').tap();
    await phone.locator('.thread .message', { hasText: 'Until Friday' }).waitFor();
    await desktop.getByText('No new replies').waitFor();
    await reply('timo', keys, 'Found them');
    await card('Found them').waitFor();
    await button(desktop, 'Mark all as read').click();
    await desktop.getByText('No new replies').waitFor();

    await reply('timo', keys, 'Lost them again');
    await desktop.getByRole('link', { name: 'Threads 1 unread' }).waitFor();
    await button(desktop, 'Unread only').click();
    await card('the van').waitFor();
    await button(card('the keys'), 'Unfollow').click();
    await card('the keys').waitFor({ state: 'detached' });
    await desktop.getByRole('link', { name: 'Threads', exact: true }).waitFor();
    await Promise.all([desktop, phone].map(page => page.context().close()));
  });
}
