import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultsOf } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE } from '../people.ts';
import { button } from '../sidebar.ts';

export function threadsPage(world: () => { cluster: Cluster; people: People }): void {
  test('the threads page updates live and syncs read state across devices', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('removal', ['thea', 'timo']);
    const reply = async (person: string, root: number, text: string): Promise<string> => {
      const body = { room, threadSeq: String(root), text };
      return (await cluster.call<{ commit: { seq: string } }>(person, 'MessageService/SendMessage', body)).commit.seq;
    };
    const [desk, phone] = await Promise.all([
      people.sit('thea', { path: '/saved' }),
      people.sit('thea', { ...PHONE, router: 1 }),
    ]);
    await phone.getByRole('link', { name: 'Threads' }).tap();
    await phone.getByText('No threads yet').waitFor();
    await desk.getByRole('button', { name: /^Search or jump/ }).click();
    await desk.getByRole('option', { name: 'Threads' }).click();
    const card = (hasText: string, page = desk) => page.locator('.followed li', { hasText });

    const van = await cluster.say('thea', room, 'Who has the van?');
    const keys = await cluster.say('timo', room, 'Where are the keys?');
    await reply('timo', await cluster.say('timo', room, 'Not hers'), 'Nor this');
    await cluster.call('thea', 'MessageService/FollowThread', { room, rootSeq: String(keys) });
    await card('the keys').getByText('No replies yet').waitFor();
    await reply('timo', van, 'I do');
    const targetSeq = await reply('timo', van, 'Until Monday');
    await card('Until Monday').getByText('2 new').waitFor();
    await desk.getByRole('link', { name: 'Threads 2 unread' }).waitFor();
    await cluster.call('timo', 'MessageService/EditMessage', { room, targetSeq, text: 'Until Friday' });
    await card('the van').getByText('Until Friday').waitFor();
    assert.deepEqual(await desk.locator('.followed p').allInnerTexts(), [
      'Who has the van?',
      'Until Friday',
      'Where are the keys?',
    ]);
    assert.deepEqual(await faultsOf(desk), []);

    await button(desk, 'Unread only').click();
    await card('the keys').waitFor({ state: 'detached' });
    await card('Until Friday', phone).getByRole('link').tap();
    await phone.locator('.thread .message', { hasText: 'Until Friday' }).waitFor();
    await desk.getByText('No new replies').waitFor();
    await reply('timo', keys, 'Found them');
    await card('Found them').waitFor();
    await button(desk, 'Mark all as read').click();
    await desk.getByText('No new replies').waitFor();

    await reply('timo', keys, 'Lost them again');
    await desk.getByRole('link', { name: 'Threads 1 unread' }).waitFor();
    await button(desk, 'Unread only').click();
    await card('the van').waitFor();
    await button(card('the keys'), 'Unfollow').click();
    await card('the keys').waitFor({ state: 'detached' });
    await desk.getByRole('link', { name: 'Threads', exact: true }).waitFor();
    await Promise.all([desk, phone].map(page => page.context().close()));
  });
}
