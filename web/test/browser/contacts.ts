// Promise walls-hold: The web client tells people who need an approval whom to ask, and they talk once that person has
// agreed.

import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';
import { button, pick } from './sidebar.ts';

/** It puts a rule book up, which holds for all that comes after. */
export function contacts(world: () => { cluster: Cluster; people: People }): void {
  test('whom rules keep apart are told whom to ask, and talk once that person has agreed', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('olga');
    const [pia = '', quinn = ''] = await Promise.all(['pia', 'quinn', 'olga'].map(name => cluster.person(name)));
    const text = `
      [segments.sales]
      people = ["${pia}"]
      [segments.research]
      people = ["${quinn}"]
      [[contacts]]
      name = "Sales and research"
      between = ["sales"]
      and = ["research"]
      note = "Research is busy this month."`;
    const room = await cluster.room('all of us', ['alice', 'pia', 'quinn']);
    await cluster.say('quinn', room, 'Here I am');
    const alice = await people.sit('alice', { path: '/rules' });
    await alice.getByRole('button', { name: 'Write a rule book' }).click();
    await alice.getByRole('textbox', { name: 'The rule book' }).fill(text);
    await alice.getByRole('button', { name: 'Whom would it part?' }).click();
    await alice.getByText('One room or direct talk would lose people').waitFor();
    await alice.getByText('quinn would leave it, of 3').waitFor();
    // The draft outlives the way to the cases, without which nothing can be rehearsed.
    await alice.getByRole('button', { name: 'What would it have stopped?' }).click();
    await alice.getByRole('link', { name: 'You have no such case yet' }).click();
    await alice.getByRole('textbox', { name: 'The rule book' }).waitFor({ state: 'detached' });
    await alice.goBack();
    await alice.getByRole('button', { name: 'Propose' }).click();
    await alice.getByText('Proposed, and not in force').waitFor();
    const olga = await people.sit('olga', { path: '/people' });
    await olga.getByRole('link', { name: 'Show it' }).click();
    await olga.getByText('Research is busy').waitFor();
    await olga.getByRole('button', { name: 'Agree' }).click();
    await olga.getByText('In force since').waitFor();
    await olga.getByRole('button', { name: 'Whose rules have ended?' }).click();
    await olga.getByText('nobody has left a group or zone').waitFor();

    const seller = await people.sit('pia', { path: `/rooms/${room}` });
    await seller.getByRole('button', { name: '2 members' }).waitFor();
    await seller.getByText("Your company's rules took quinn out of this room").waitFor();
    const parted = await people.sit('quinn', { path: `/rooms/${room}` });
    await parted.getByText('Here I am').waitFor();
    await parted.getByText('You are not in this room any more').waitFor();
    // Nor can a third person bring the two together.
    await button(olga, 'New message').click();
    for (const name of ['pia', 'quinn', 'alice']) await pick(olga, name);
    await button(olga, 'Start writing').click();
    const leftOut = olga.getByRole('dialog', { name: 'Not everybody could be added' });
    await leftOut
      .locator('li', { hasText: /pia|quinn/ })
      .getByText('approved contact')
      .waitFor();
    await button(leftOut, 'Go on').click();
    await olga.getByRole('heading', { name: /^alice, (pia|quinn)$/ }).waitFor();

    await seller.getByRole('button', { name: 'About quinn' }).click();
    await seller.getByRole('button', { name: 'Write', exact: true }).click();
    const dialog = seller.getByRole('dialog', { name: 'Ask to talk to quinn' });
    await dialog.getByText('Research is busy').waitFor();
    await dialog.getByLabel('Why').fill('The offer of Tuesday');
    await dialog.getByRole('button', { name: 'Ask' }).click();
    await dialog.waitFor({ state: 'detached' });

    await alice.goto('/contacts');
    await alice.getByText('The offer of Tuesday').waitFor();
    await alice.getByRole('button', { name: 'Agree' }).click();
    await alice.getByText('Approved by alice').waitFor();
    await cluster.call('alice', 'PolicyService/AllowContact', { person: quinn, room });
    await alice.reload();
    const inRoom = alice.locator('.lines li', { hasText: 'all of us' });
    await inRoom.getByRole('button', { name: 'End', exact: true }).click();
    await inRoom.waitFor({ state: 'detached' });
    await seller.getByRole('button', { name: 'Write', exact: true }).click();
    await seller.getByRole('textbox', { name: 'Write to quinn' }).waitFor();
    await Promise.all([alice, olga, seller, parted].map(page => page.context().close()));
  });
}
