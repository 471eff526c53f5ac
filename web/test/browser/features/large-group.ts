// A group that takes many batches to invite. It has its own cluster, so that other tests do not see its users.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../cluster.ts';
import { provision } from '../directory.ts';
import { People } from '../people.ts';
import { button } from '../sidebar.ts';

const USERS = 205;

export function largeGroup(): void {
  test('all members of a large group can be invited to a room', async context => {
    const cluster = await Cluster.start(undefined, ['--nodes=1', '--shards=1', '--no-search', '--no-push']);
    context.after(() => cluster.stop());
    const people = await People.start(cluster);
    context.after(() => people.browser.close());
    const members = [];
    for (let number = 1; number <= USERS; number++) members.push({ value: await cluster.personId(`temp${number}`) });
    await provision(cluster, 'Group', { displayName: 'Warehouse', members });
    const room = await cluster.createRoom('stocktaking', ['alice']);
    const page = await people.openAs('alice', { path: `/rooms/${room}?details` });
    await page.getByRole('combobox', { name: 'Find people' }).fill('Warehouse');
    await page.getByRole('option', { name: 'Warehouse' }).click();
    const dialog = page.getByRole('dialog', { name: 'Invite members of Warehouse' });
    await dialog.getByText('and 155 more').waitFor();
    await button(dialog, 'Invite').click();
    await dialog.waitFor({ state: 'detached' });
    await page.getByRole('heading', { name: `${USERS + 1} members` }).waitFor();
    assert.deepEqual(people.errors, []);
  });
}
