// Promise two-person-rule: The operator who approves an import sees which export it is.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import type { People } from '../people.ts';

const manifest = {
  source: 'slack',
  workspace: 'T0APPROVAL',
  fileName: '<b>Acme</b> Slack export Jan 1 2019 - Dec 21 2025.zip',
  sha256: 'ab12'.repeat(16),
  mappingSha256: 'cd34'.repeat(16),
  matchedUsers: 412,
  unmatchedUsers: 1,
  rooms: 96,
  messages: 1_204_311,
  first: '2019-01-02T09:00:00Z',
  last: '2025-12-21T17:30:00Z',
};

export function importApproval(world: () => { cluster: Cluster; people: People }): void {
  test('an operator reviews and approves an import, whose locked accounts cannot be changed or picked', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('imke');
    const requested = await cluster.call<{ import: { number: string } }>('imke', 'ImportService/RequestImport', {
      manifest,
    });
    const importNumber = requested.import.number;
    const alice = await people.openAs('alice');
    await alice.getByRole('link', { name: 'Pending tasks' }).click();
    const request = alice.locator('.acts li', { hasText: 'imke wants to import history from Slack' });
    await request.getByText(manifest.fileName).waitFor();
    const facts = await request.locator('dd').allInnerTexts();
    for (const fact of [manifest.sha256, manifest.mappingSha256, '1,204,311']) assert.ok(facts.includes(fact), fact);
    await request.getByRole('button', { name: 'Approve' }).click();
    await request.waitFor({ state: 'detached' });

    const users = [{ sourceId: 'U1', name: 'Zora Formerly' }];
    await cluster.call('imke', 'ImportService/ImportUsers', { requestId: undefined, importNumber, users });
    await cluster.call('imke', 'ImportService/EndImport', { importNumber, cancel: true });
    await cluster.personId('zora');
    await cluster.waitApplied();
    await alice.goto('/people');
    await alice.getByRole('searchbox').fill('zora');
    const account = alice.locator('.lines li', { hasText: 'Zora Formerly' });
    await account.getByText('Imported author').waitFor();
    assert.equal(await account.getByRole('button').count(), 0);

    await alice.getByRole('button', { name: 'New message' }).click();
    await alice.getByRole('combobox').fill('zora');
    await alice.getByRole('option', { name: 'zora' }).first().waitFor();
    assert.equal(await alice.getByRole('option', { name: 'Zora Formerly' }).count(), 0);
    await alice.context().close();
  });
}
