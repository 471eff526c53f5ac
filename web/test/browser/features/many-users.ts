// A company with more users than a list shows at once. It has its own cluster, so that other tests do not see them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../cluster.ts';
import { People } from '../people.ts';
import { button } from '../sidebar.ts';

const USERS = 205;

export function manyUsers(): void {
  test('the list of users reaches the last user, with and without a search', async context => {
    const cluster = await Cluster.start(undefined, ['--nodes=1', '--shards=1', '--no-search', '--no-push']);
    context.after(() => cluster.stop());
    const people = await People.start(cluster);
    context.after(() => people.browser.close());
    for (let number = 1; number <= USERS; number++) await cluster.personId(`temp${String(number).padStart(3, '0')}`);
    const page = await people.openAs('alice', { path: '/people' });
    const rows = page.locator('main .lines > li', { hasText: 'temp' });
    await button(page, 'Show more').waitFor();
    await page.getByRole('searchbox').fill('temp');
    await button(page, 'Show more').click();
    await rows.nth(USERS - 1).waitFor();
    await page.getByRole('searchbox').fill('');
    await page.locator('main .lines > li', { hasText: 'alice' }).waitFor();
    assert.deepEqual([await rows.count(), await button(page, 'Show more').count()], [USERS, 0]);
  });
}
