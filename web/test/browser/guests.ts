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
      await alice.getByRole('button', { name: 'Invite' }).click();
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
}
