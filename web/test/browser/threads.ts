import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { provision } from './directory.ts';
import { composer, type People, PHONE, sendMessage, waitForMessage, waitUntilInView } from './people.ts';

async function makeGroup(cluster: Cluster, name: string, members: string[]): Promise<void> {
  const people = await Promise.all(members.map(member => cluster.personId(member)));
  await provision(cluster, 'Group', { displayName: name, members: people.map(value => ({ value })) });
}

export function threads(world: () => { cluster: Cluster; people: People }): void {
  test('replies appear in the side panel, and the room shows their count', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('threads', ['alice', 'bob', 'carol']);
    const path = `/rooms/${room}`;
    const [alice, bob, carol] = await Promise.all([
      people.openAs('alice', { path }),
      people.openAs('bob', { path, router: 1 }),
      people.openAs('carol', { path }),
    ]);
    await sendMessage(alice, 'Who has the key?');
    await bob.locator('.message', { hasText: 'Who has the key?' }).hover();
    await bob.getByRole('button', { name: 'Reply in thread' }).click();
    const reply = bob.getByRole('textbox', { name: 'Reply' });
    await reply.fill('I do');
    await reply.press('Enter');

    // The thread's author sees a hint above the composer, and replies in the side panel.
    await alice.getByRole('button', { name: /^New reply .*Who has the key/ }).waitFor();
    await bob.locator('.thread .message[data-seq]', { hasText: 'I do' }).waitFor();
    await reply.press('ArrowUp');
    await reply.fill('I do, until noon');
    await reply.press('Enter');
    await alice.getByRole('button', { name: '1 reply' }).click();
    const panel = alice.getByRole('complementary', { name: 'Thread' });
    await panel.locator('.message', { hasText: 'until noon' }).waitFor();
    await sendMessage(alice, 'another matter');
    await panel.getByRole('textbox', { name: 'Reply' }).fill('Thanks');
    await panel.getByRole('textbox', { name: 'Reply' }).press('Enter');
    await bob.locator('.thread .message', { hasText: 'Thanks' }).waitFor();
    await waitForMessage(bob, 'another matter');
    await bob.getByRole('button', { name: '2 replies' }).waitFor();
    // A user outside the thread sees only the reply count, and the room counts as read without the replies.
    await cluster.waitUntilRead('carol', room);
    assert.deepEqual(await carol.locator('.message .text').allInnerTexts(), ['Who has the key?', 'another matter']);
    await carol.getByRole('button', { name: '2 replies 2 new' }).click();
    await carol.locator('.thread .message', { hasText: 'Thanks' }).waitFor();
    assert.deepEqual(await bob.locator('.thread .text > p').allInnerTexts(), [
      'Who has the key?',
      'I do, until noon',
      'Thanks',
    ]);

    await bob.locator('.thread .message', { hasText: 'I do' }).hover();
    await bob.locator('.thread').getByRole('button', { name: 'More' }).click();
    await bob.getByRole('menuitem', { name: 'Delete' }).click();
    await bob.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await alice.getByRole('button', { name: '1 reply' }).waitFor();
    await Promise.all([alice, bob, carol].map(page => page.context().close()));
  });

  test('a link to a reply opens its thread on a phone, and leaves the skipped replies unread', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('long thread', ['alice', 'bob']);
    const root = await cluster.send('alice', room, 'Ideas?');
    // More replies than the room loads initially.
    const replies = 45;
    await Promise.all(
      Array.from({ length: replies }, (_, index) =>
        cluster.call('bob', 'MessageService/SendMessage', { room, threadSeq: String(root), text: `idea ${index}` }),
      ),
    );
    const alice = await people.openAs('alice', { path: `/rooms/${room}/${root + replies}`, ...PHONE });
    await waitUntilInView(alice.locator('.thread .message.sought'));
    await alice.getByRole('button', { name: 'Close' }).tap();
    // The room's read mark skips the replies, which have a mark of their own.
    await cluster.waitUntilRead('alice', room);
    assert.equal(await cluster.unreadCount('alice', room, 'replies'), replies);
    await alice.getByRole('button', { name: `${replies} replies` }).tap();
    await waitUntilInView(alice.locator('.thread .new-line'));
    assert.ok((await cluster.unreadCount('alice', room, 'replies')) > 0);
    await alice.locator('.thread').getByRole('button', { name: 'Jump to latest' }).tap();
    await cluster.waitUntilRead('alice', room, 'replies');
    await alice.getByRole('button', { name: 'Close' }).tap();
    await alice.getByRole('button', { name: `${replies} replies` }).waitFor();
    assert.equal(await alice.locator('.message').count(), 1);
    assert.equal(await alice.locator('.new-replies').count(), 0);

    // A reply's draft reopens its thread.
    await alice.getByRole('button', { name: `${replies} replies` }).tap();
    const reply = alice.getByRole('textbox', { name: 'Reply' });
    await reply.fill('One more');
    await alice.goto('/drafts');
    await alice.getByRole('button', { name: 'Edit draft' }).tap();
    assert.equal(await reply.inputValue(), 'One more');
    await alice.context().close();
  });

  test('@ suggests users and groups, and group members are notified', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('groups', ['alice', 'bob', 'carol']);
    await makeGroup(cluster, 'Field service', ['bob']);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    const [bob, carol] = await Promise.all([
      people.openAs('bob', { path: '/mentions' }),
      people.openAs('carol', { path: `/rooms/${room}` }),
    ]);
    await composer(alice).pressSequentially('Ask @fie');
    await alice.getByRole('option', { name: 'Field service' }).waitFor();
    await composer(alice).press('Enter');
    await composer(alice).pressSequentially('and @bo');
    await alice.getByRole('option', { name: 'bob' }).waitFor();
    await composer(alice).press('Escape');
    await composer(alice).press('Enter');
    await alice.getByLabel('No one (keep as plain text)').check();
    await alice.keyboard.press('Enter');

    await bob.getByText('Ask @Field service and @bo').waitFor();
    await bob.locator('.mention.own', { hasText: '@Field service' }).waitFor();
    await carol.locator('.mention:not(.own)', { hasText: '@Field service' }).waitFor();
    assert.equal(await carol.locator('.to-me').count(), 0);
    await Promise.all([alice, bob, carol].map(page => page.context().close()));
  });
}
