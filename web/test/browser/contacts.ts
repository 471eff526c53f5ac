// Promise barriers-hold: The web client shows users who need an approval whom to ask, and they can message each other
// once it is granted.

import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';
import { button, pickUser } from './sidebar.ts';

/** Activates a policy, which stays in force for all later tests. */
export function contacts(world: () => { cluster: Cluster; people: People }): void {
  test('users separated by the policy can message each other after approval', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('olga');
    const [pia = '', quinn = ''] = await Promise.all(['pia', 'quinn', 'olga'].map(name => cluster.personId(name)));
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
    const room = await cluster.createRoom('all of us', ['alice', 'pia', 'quinn']);
    await cluster.send('quinn', room, 'Here I am');
    const alice = await people.openAs('alice', { path: '/rules' });
    await alice.getByRole('button', { name: 'Create policy' }).click();
    await alice.getByRole('textbox', { name: 'Policy text' }).fill(text);
    await alice.getByRole('button', { name: 'Preview impact' }).click();
    await alice.getByText('1 conversation would lose members', { exact: true }).waitFor();
    await alice.getByText('quinn would be removed (out of 3 members)').waitFor();
    // The draft survives a visit to the cases page. A dry run requires a case.
    await alice.getByRole('button', { name: 'Dry run', exact: true }).click();
    await alice.getByRole('link', { name: 'You need a case first' }).click();
    await alice.getByRole('textbox', { name: 'Policy text' }).waitFor({ state: 'detached' });
    await alice.goBack();
    await alice.getByRole('button', { name: 'Submit for approval' }).click();
    await alice.getByText('Proposed, not active').waitFor();
    const olga = await people.openAs('olga', { path: '/people' });
    await olga.getByRole('link', { name: 'View details' }).click();
    await olga.getByText('Research is busy').waitFor();
    await olga.getByRole('button', { name: 'Approve', exact: true }).click();
    await olga.getByText('Active since').waitFor();
    await olga.getByRole('button', { name: 'Show users no longer covered' }).click();
    await olga.getByText('no user has left a group or zone').waitFor();

    const seller = await people.openAs('pia', { path: `/rooms/${room}` });
    await seller.getByRole('button', { name: '2 members' }).waitFor();
    await seller.getByText('quinn was removed from this room by company policy').waitFor();
    const removed = await people.openAs('quinn', { path: `/rooms/${room}` });
    await removed.getByText('Here I am').waitFor();
    await removed.getByText('You are no longer a member of this room').waitFor();
    // A third user cannot add both of them to one group DM either.
    await button(olga, 'New message').click();
    for (const name of ['pia', 'quinn', 'alice']) await pickUser(olga, name);
    await button(olga, 'Start conversation').click();
    const leftOut = olga.getByRole('dialog', { name: "Some people couldn't be added" });
    await leftOut
      .locator('li', { hasText: /pia|quinn/ })
      .getByText('approved contact')
      .waitFor();
    await button(leftOut, 'Continue').click();
    await olga.getByRole('heading', { name: /^alice, (pia|quinn)$/ }).waitFor();

    await seller.getByRole('button', { name: 'About quinn' }).click();
    await seller.getByRole('button', { name: 'Message', exact: true }).click();
    const dialog = seller.getByRole('dialog', { name: 'Request approval to message quinn' });
    await dialog.getByText('Research is busy').waitFor();
    await dialog.getByLabel('Reason').fill('The offer of Tuesday');
    await dialog.getByRole('button', { name: 'Send request' }).click();
    await dialog.waitFor({ state: 'detached' });

    await alice.goto('/contacts');
    await alice.getByText('The offer of Tuesday').waitFor();
    await alice.getByRole('button', { name: 'Approve', exact: true }).click();
    await alice.getByText('Approved by alice').waitFor();
    await cluster.call('alice', 'PolicyService/AllowContact', { person: quinn, room });
    await alice.reload();
    const inRoom = alice.locator('.lines li', { hasText: 'all of us' });
    await inRoom.getByRole('button', { name: 'Revoke', exact: true }).click();
    await inRoom.waitFor({ state: 'detached' });
    await seller.getByRole('button', { name: 'Message', exact: true }).click();
    await seller.getByRole('textbox', { name: 'Message quinn' }).waitFor();
    await Promise.all([alice, olga, seller, removed].map(page => page.context().close()));
  });
}
