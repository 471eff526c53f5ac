import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';

/** External users can only be invited while a policy is active. */
export function guests(world: () => { cluster: Cluster; people: People }): void {
  test('an external user at the internal address is directed to the right one', async () => {
    const { cluster, people } = world();
    const router = await cluster.startSignInRouter('Acme');
    try {
      const alice = await people.openAs('alice', { path: '/people' });
      await alice.getByRole('button', { name: 'Invite', exact: true }).click();
      await alice.getByLabel('Name', { exact: true }).fill('Gus');
      await alice.getByLabel('E-mail').fill('gus@partner.example');
      await alice.getByRole('radio', { name: /^Customers and partners/ }).check();
      await alice.getByLabel('Sign-in URL').fill(router.address);
      await alice.getByRole('button', { name: 'Create link' }).click();
      const gus = await people.openAs('', {
        path: await alice.getByLabel('Send this link to the new user').inputValue(),
      });
      await gus.getByLabel('Password').fill('a sentence to remember');
      await gus.getByRole('button', { name: 'Join' }).click();
      await gus.getByText('sign in at the address that you were given').waitFor();
      await Promise.all([alice, gus].map(page => page.context().close()));
    } finally {
      await router.stop();
    }
  });

  test('a message that is forwarded to an external user does not reveal the internal address', async () => {
    const { cluster, people } = world();
    const found = await cluster.call<{ people: { id: string }[] }>('alice', 'PersonService/FindPeople', {
      query: 'Gus',
    });
    const gus = found.people[0]?.id;
    await cluster.call('alice', 'PolicyService/AllowContact', { person: await cluster.personId('pia'), other: gus });
    const prices = await cluster.createRoom('prices', ['pia']);
    const seq = await cluster.send('pia', prices, 'Ten a month');
    const pia = await people.openAs('pia', { path: `/rooms/${prices}` });
    const original = pia.locator(`.message[data-seq="${seq}"]`);
    await original.hover();
    await original.getByRole('button', { name: 'More', exact: true }).click();
    await pia.getByRole('menuitem', { name: 'Forward' }).click();
    await pia.getByRole('combobox').fill('Gus');
    await pia.getByRole('option', { name: /Gus/ }).click();
    await pia.getByRole('button', { name: 'Forward', exact: true }).click();
    await pia.getByText('Message forwarded').waitFor();
    await pia.locator('.room-link', { hasText: 'Gus' }).click();
    await pia.locator(`.quote-source a[href="/rooms/${prices}/${seq}"]`).waitFor();
    const { text = '' } = (await cluster.history('pia', pia.url().split('/').at(-1) ?? '')).at(-1) ?? {};
    assert.deepEqual(text.match(/https?:\/\/[^/]+/g), ['https://hansard.invalid']);
    await pia.context().close();
  });
}
