import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import type { People } from './people.ts';

export function accounts(world: () => { cluster: Cluster; people: People }): void {
  test('who is busy says until when, and whoever is about to write sees it', async () => {
    const { cluster, people } = world();
    const bob = await people.sit('bob', { path: '/settings', router: 1 });
    // Until the account is read, the page asks for nothing more than the status.
    await bob.getByLabel('Time zone').waitFor();
    await bob.getByRole('button', { name: 'bob' }).click();
    await bob.getByRole('menuitemradio', { name: 'Busy' }).click();
    await bob.getByLabel('Status message').fill('On site');
    await bob.getByRole('button', { name: 'Save' }).last().click();
    await bob.locator('.own-button').getByText('Busy').waitFor();
    await bob.context().close();

    const person = await cluster.person('bob');
    const { room } = await cluster.call<{ room: { id: string } }>('alice', 'RoomService/OpenDirectRoom', { person });
    const alice = await people.sit('alice', { path: `/rooms/${room.id}` });
    await alice.getByText('Busy · On site').first().waitFor();
    await alice.context().close();
  });
}
