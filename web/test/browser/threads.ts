import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { provision } from './directory.ts';
import { canMention, field, hears, type People, write } from './people.ts';

async function makeGroup(cluster: Cluster, name: string, members: string[]): Promise<void> {
  const people = await Promise.all(members.map(member => cluster.person(member)));
  await provision(cluster, 'Group', { displayName: name, members: people.map(value => ({ value })) });
}

export function threads(world: () => { cluster: Cluster; people: People }): void {
  test('a thread goes on beside its room, and the room tells of it', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.room('threads', ['alice', 'bob', 'carol'])}`;
    const [alice, bob, carol] = await Promise.all([
      people.sit('alice', { path }),
      people.sit('bob', { path, router: 1 }),
      people.sit('carol', { path }),
    ]);
    await write(alice, 'Who has the key?');
    await bob.locator('.message', { hasText: 'Who has the key?' }).hover();
    await bob.getByRole('button', { name: 'Reply in a thread' }).click();
    const reply = bob.getByRole('textbox', { name: 'Reply' });
    await reply.fill('I do');
    await reply.press('Enter');

    // The one who asked hears of it in the room as of a mention, also once it reads otherwise, and answers beside it.
    await alice.locator('.message.to-me', { hasText: 'I do' }).waitFor();
    await bob.locator('.thread .message[data-seq]', { hasText: 'I do' }).waitFor();
    await reply.press('ArrowUp');
    await reply.fill('I do, until noon');
    await reply.press('Enter');
    await alice.locator('.message.to-me', { hasText: 'until noon' }).waitFor();
    await alice.getByRole('button', { name: 'One reply' }).click();
    const beside = alice.getByRole('complementary', { name: 'Thread' });
    await beside.locator('.message', { hasText: 'I do' }).waitFor();
    await write(alice, 'another matter');
    await beside.getByRole('textbox', { name: 'Reply' }).fill('Thanks');
    await beside.getByRole('textbox', { name: 'Reply' }).press('Enter');
    await bob.locator('.thread .message', { hasText: 'Thanks' }).waitFor();
    await hears(bob, 'another matter');
    await bob.getByRole('button', { name: '2 replies' }).waitFor();
    // Whoever is not in it has a line of each reply, which leads to all of them.
    await carol.locator('.message.reply', { hasText: 'until noon' }).getByText('until noon').click();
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
    await alice.getByRole('button', { name: 'One reply' }).waitFor();
    await Promise.all([alice, bob, carol].map(page => page.context().close()));
  });

  test('@ offers people and groups, and whoever is in the group is told', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('groups', ['alice', 'bob', 'carol']);
    await makeGroup(cluster, 'Field service', ['bob']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    const [bob, carol] = await Promise.all([
      people.sit('bob', { path: '/mentions' }),
      people.sit('carol', { path: `/rooms/${room}` }),
    ]);
    await canMention(alice);
    await field(alice).pressSequentially('Ask @fie');
    await alice.getByRole('option', { name: 'Field service' }).waitFor();
    await field(alice).press('Enter');
    await field(alice).pressSequentially('and @bo');
    await alice.getByRole('option', { name: 'bob' }).waitFor();
    await field(alice).press('Escape');
    await field(alice).press('Enter');

    await bob.getByText('Ask @Field service and @bo').waitFor();
    await bob.locator('.mention.own', { hasText: '@Field service' }).waitFor();
    await carol.locator('.mention:not(.own)', { hasText: '@Field service' }).waitFor();
    assert.equal(await carol.locator('.to-me').count(), 0);
    await Promise.all([alice, bob, carol].map(page => page.context().close()));
  });
}
