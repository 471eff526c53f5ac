// Promise audits-are-scoped: An export of one user's messages in the web client contains only what that user wrote in
// the period, and only what the auditor's scope covers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { accessibilityViolations } from '../accessibility.ts';
import type { Cluster } from '../cluster.ts';
import { verifiedExport } from '../exports.ts';
import { approvedImport } from '../imports.ts';
import { ownCluster, withApproval } from '../own-cluster.ts';
import { button, pickUser } from '../sidebar.ts';

const CASE = '2027-003';
/** More than a collection shows at first. */
const ORDERS = 510;
/** With the DM, the reply, the edited and the deleted message, and the imported room's name. */
const ENTRIES = ORDERS + 5;

/** Imports messages by bob around the limits of March 2019 in Berlin, where the test's browser is. */
async function importMarch(cluster: Cluster, author: string): Promise<string> {
  const call = await approvedImport(cluster);
  const members = [{ person: author, role: 'ROLE_OWNER' }];
  const fields = { conversation: 'C1', visibility: 'VISIBILITY_PUBLIC', name: 'history', members };
  const { room } = await call<{ room: string }>('ImportRoom', fields);
  const items = Object.entries({
    'old-february': '2019-02-28T23:59:59+01:00',
    'old-first': '2019-03-01T00:00:00+01:00',
    'old-last': '2019-03-31T23:59:59+02:00',
    'old-april': '2019-04-01T00:00:00+02:00',
  }).map(([text, time]) => ({
    id: randomBytes(16).toString('base64'),
    kind: 'IMPORT_ITEM_KIND_MESSAGE',
    author,
    sourceAuthor: 'U1',
    sourceId: text,
    timeUs: String(Date.parse(time) * 1000),
    text,
  }));
  await call('ImportItems', { room, items });
  return room;
}

/** Returns the rooms in which bob writes. One more room is left out. */
async function writeMessages(cluster: Cluster): Promise<string[]> {
  const [sales = '', support = '', unscoped = ''] = await Promise.all(
    ['sales', 'support', 'unscoped'].map(name => cluster.createRoom(name, ['carol', 'bob'])),
  );
  const person = await cluster.personId('bob');
  const { room: dm } = await cluster.call<{ room: { id: string } }>('carol', 'RoomService/OpenDirectRoom', { person });
  await cluster.sendMany('bob', sales, 'order', ORDERS);
  await cluster.send('bob', dm.id, 'bob-direct');
  await cluster.send('carol', dm.id, 'carol-direct');
  await cluster.send('bob', unscoped, 'bob-unscoped');
  const threadSeq = String(await cluster.send('carol', support, 'carol-root'));
  await cluster.call('bob', 'MessageService/SendMessage', { room: support, threadSeq, text: 'bob-reply' });
  const [edited, deleted] = [
    await cluster.send('bob', support, 'bob-original'),
    await cluster.send('bob', support, 'bob-deleted'),
  ].map(String);
  await cluster.call('bob', 'MessageService/EditMessage', { room: support, targetSeq: edited, text: 'bob-edited' });
  await cluster.call('bob', 'MessageService/RedactMessage', { room: support, targetSeq: deleted });
  return [sales, support, dm.id];
}

async function submit(page: Page, first: string, last: string): Promise<void> {
  await page.getByLabel('First day').fill(first);
  await page.getByLabel('Last day').fill(last);
  await button(page.getByRole('dialog'), 'Export').click();
}

/** Returns the distinct test texts in the next download, once it is verified. */
async function exportedTexts(page: Page): Promise<string[]> {
  const contents = [...(await verifiedExport(await page.waitForEvent('download'))).values()].join('\n');
  return [...new Set(contents.match(/\b(order \d+|(bob|carol|old)-[a-z]+)\b/g))].sort();
}

export function userExport(): void {
  test('an auditor exports everything that a user wrote in a period, and the archive verifies', async context => {
    const { cluster, people } = await ownCluster(context, 3);
    const [bob = '', auditor] = await Promise.all(['bob', 'erin'].map(name => cluster.personId(name)));
    const rooms = [...(await writeMessages(cluster)), await importMarch(cluster, bob)];
    await cluster.call('alice', 'AccountService/SetPersonActive', { person: bob, active: false });
    await cluster.call('alice', 'AuditService/SaveCase', { number: CASE, title: 'Orders' });
    const ends = new Date(Date.now() + 3_600_000).toISOString();
    const grant = (fields: object): Promise<void> =>
      withApproval(cluster, 'AuditService/AskScope', { case: CASE, auditor, extent: { rooms }, ends, ...fields });

    await grant({ reviewsAlone: true });
    const erin = await people.openAs('erin', { path: '/record/collections' });
    const dialog = erin.getByRole('dialog');
    const open = (): Promise<void> => button(erin, "Export a user's messages").click();
    await erin.getByLabel('Reason for access').fill('the orders');
    await button(erin, 'Start session').click();
    await open();
    await dialog.getByText('You have no approved scope').waitFor();
    await button(dialog, 'Close').click();

    await grant({});
    await cluster.waitApplied();
    await open();
    await dialog.getByText('Your scope does not allow exporting direct messages').waitFor();
    await button(dialog, 'Export').click();
    await dialog.getByText('Select a user.').waitFor();
    await dialog.getByRole('combobox').focus();
    await pickUser(erin, 'bob');
    assert.deepEqual(await accessibilityViolations(erin), []);
    await submit(erin, '2018-03-01', '2018-03-31');
    await dialog.getByText('Nothing from this user in this period was found').waitFor();

    await button(dialog, 'New export').click();
    const [march] = await Promise.all([exportedTexts(erin), submit(erin, '2019-03-01', '2019-03-31')]);
    assert.deepEqual(march, ['old-first', 'old-last']);
    await dialog.getByText('Export complete. Entries found within your scope: 2.').waitFor();

    // The archive is refused for the direct message, and the next attempt is cancelled.
    await button(dialog, 'New export').click();
    await submit(erin, '2020-01-01', '');
    await dialog.getByRole('alert').waitFor();
    await grant({ exportsDirect: true });
    await cluster.waitApplied();
    await erin.route('**/v1/collections/archive', () => undefined, { times: 1 });
    await Promise.all([erin.waitForRequest('**/v1/collections/archive'), button(dialog, 'Resume').click()]);
    await dialog.getByRole('progressbar').waitFor();
    await button(dialog, 'Cancel').click();
    await dialog.getByText('The export has stopped before the end.').waitFor();
    const [recent] = await Promise.all([exportedTexts(erin), button(dialog, 'Resume').click()]);
    const orders = Array.from({ length: ORDERS }, (_, number) => `order ${number}`);
    assert.deepEqual(
      recent,
      ['bob-deleted', 'bob-direct', 'bob-edited', 'bob-original', 'bob-reply', ...orders].sort(),
    );
    await dialog.getByText(`Entries found within your scope: ${ENTRIES}.`).waitFor();
    await button(dialog, 'Done').click();

    await erin.getByText('Written by bob, 2019-03-01 to 2019-03-31 (Europe/Berlin)').waitFor();
    await erin.getByRole('link', { name: 'bob, from 2020-01-01' }).click();
    await erin.getByText('Only the first 500 messages are shown').waitFor();
    await button(erin, 'Show more').click();
    await erin
      .locator('.collected > li')
      .nth(ENTRIES - 1)
      .waitFor();
    assert.equal(await button(erin, 'Show more').count(), 0);
  });
}
