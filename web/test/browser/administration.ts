// Administration tasks that operators perform in the web client.
//
// Promise barriers-hold: The web client shows operators their pending tasks on every page, which users may communicate,
// and when customer contacts expire.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';

/** One more than the spam throttle's limit of 20 conversations for identical content. */
const ROOM_COUNT = 21;

/** Relies on the policy that separates sales and research, which an earlier test activates. */
export function administration(world: () => { cluster: Cluster; people: People }): void {
  test('operators resolve all pending tasks on one page', async () => {
    const { cluster, people } = world();
    await cluster.call('pia', 'PolicyService/AskContact', { name: 'quin@example.com', reason: 'The price of May' });
    const text = 'Win a prize: https://prizes.example/now';
    for (let index = 0; index < ROOM_COUNT; index++) {
      const room = await cluster.createRoom(`prize ${index}`, ['mallory'], { visibility: 'VISIBILITY_PRIVATE' });
      await cluster.send('mallory', room, text).catch(() => undefined);
    }
    const alice = await people.openAs('alice');
    await alice.getByRole('link', { name: 'Pending tasks' }).click();
    await alice.locator('.health', { hasText: 'No backup schedule detected' }).waitFor();
    const blocked = alice.locator('.acts li', {
      hasText: /mallory sent the same link to \d+ conversations: prizes.example/,
    });
    await blocked.getByRole('button', { name: 'Unblock' }).click();
    await blocked.waitFor({ state: 'detached' });

    const request = alice.locator('.lines li', { hasText: 'The price of May' });
    await request.getByText('No account has the user name “quin@example.com”').waitFor();
    await request.getByRole('button', { name: 'Select user' }).click();
    await alice.getByRole('combobox').fill('quinn');
    await alice.getByRole('option', { name: 'quinn' }).click();
    await request.waitFor({ state: 'detached' });

    await alice.goto('/contacts');
    const contact = alice.locator('.lines li', { hasText: /pia · quinn|quinn · pia/ });
    await contact.getByRole('button', { name: 'Change expiry date' }).click();
    await alice.getByLabel('Valid until').fill('2099-05-31');
    await alice.getByRole('button', { name: 'Save' }).click();
    await contact
      .getByText('expires 1 Jun 2099')
      .or(contact.getByText(/expires .*2099/))
      .first()
      .waitFor();
    await alice.context().close();
  });

  test('operators see the most active senders of the last hour', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('flood', ['pia'], { visibility: 'VISIBILITY_PRIVATE' });
    await Promise.all(Array.from({ length: 10 }, (_, index) => cluster.send('pia', room, `line ${index}`)));
    const alice = await people.openAs('alice', { path: '/cluster' });
    await alice.getByRole('button', { name: 'Show activity' }).click();
    await alice
      .locator('.lines li', { hasText: /[\d,]{2,} messages/ })
      .first()
      .waitFor();
    await alice.context().close();
  });

  test('the storage forecast includes files and backups', async () => {
    const alice = await world().people.openAs('alice', { path: '/cluster' });
    await alice.getByRole('button', { name: 'Calculate' }).click();
    await alice.getByRole('row', { name: /^Backups/ }).waitFor();
    await alice.getByRole('row', { name: /^Files/ }).waitFor();
    await alice.context().close();
  });

  test('the policy table shows which segments may communicate, and under which rule', async () => {
    const { people } = world();
    const alice = await people.openAs('alice', { path: '/rules' });
    const row = alice.getByRole('row', { name: /^sales/ });
    await row.getByRole('button', { name: 'Needs approval' }).last().click();
    await alice.getByText('sales and research: messaging requires approval').waitFor();
    await alice.getByText('(rule “Sales and research”)').waitFor();
    assert.deepEqual(await row.getByRole('button').allInnerTexts(), [
      'Allowed',
      'Needs approval',
      'Needs approval',
      'Allowed',
    ]);
    await alice.context().close();
  });

  test('operators can invite a customer and change a user’s zone', async () => {
    const { cluster, people } = world();
    const router = await cluster.startSignInRouter('Acme', { zone: 'dmz' });
    try {
      const alice = await people.openAs('alice', { path: '/people' });
      await alice.getByRole('button', { name: 'Invite', exact: true }).click();
      await alice.getByLabel('Name', { exact: true }).fill('Dana Ortiz');
      await alice.getByLabel('E-mail').fill('dana@partner.example');
      await alice.getByRole('radio', { name: /^Customers and partners/ }).check();
      await alice.getByLabel('Sign-in URL').fill(router.address);
      await alice.getByRole('button', { name: 'Create link' }).click();
      const link = await alice.getByLabel('Send this link to the new user').inputValue();
      await alice.getByRole('button', { name: 'Close' }).click();

      const dana = await people.openAs('', { path: link });
      await dana.getByLabel('Password').fill('a sentence to remember');
      await dana.getByRole('button', { name: 'Join' }).click();
      await dana.getByRole('button', { name: 'Dana Ortiz', exact: true }).waitFor();

      await alice.getByRole('button', { name: 'Customers and partners' }).click();
      const guest = alice.locator('.lines li', { hasText: 'Dana Ortiz' });
      await guest.getByText('No approved contact').waitFor();
      await alice.getByRole('button', { name: 'All users' }).click();
      await alice.getByRole('searchbox').fill('pia');
      await alice.getByRole('button', { name: 'Manage pia' }).click();
      await alice.getByRole('menuitem', { name: 'Change zone' }).click();
      await alice.getByRole('radio', { name: /^Customer service/ }).check();
      await alice.getByRole('button', { name: 'Save' }).click();
      await alice.locator('.lines li', { hasText: 'pia' }).getByText('Customer service').waitFor();
      await Promise.all([alice, dana].map(page => page.context().close()));
    } finally {
      await router.stop();
    }
  });
}
