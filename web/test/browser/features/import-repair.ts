// What users, auditors and operators see of an import that was repaired or is to be withdrawn.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { accessibilityViolations } from '../accessibility.ts';
import { approvedImport } from '../imports.ts';
import { ownCluster, withApproval } from '../own-cluster.ts';
import { waitForMessage } from '../people.ts';
import { button } from '../sidebar.ts';

const START_US = Date.parse('2019-03-01T11:00:00Z') * 1000;

const item = (kind: string, author: string, second: number, fields = {}) => ({
  id: randomBytes(16).toString('base64'),
  kind: `IMPORT_ITEM_KIND_${kind}`,
  author,
  timeUs: String(START_US + second * 1e6),
  ...fields,
});

export function importRepair(): void {
  test('an archived room can be joined only if all its history is imported', async context => {
    const { cluster, people } = await ownCluster(context);
    const bob = await cluster.personId('bob');
    const call = await approvedImport(cluster);
    const members = [{ person: bob, role: 'ROLE_OWNER' }];
    const channel = { conversation: 'C1', visibility: 'VISIBILITY_PUBLIC', name: 'launch 2019', members };
    const { room } = await call<{ room: string }>('ImportRoom', channel);
    await call('ImportItems', {
      room,
      items: [item('MESSAGE', bob, 0, { text: 'Lift-off' }), item('ARCHIVE', bob, 1)],
    });
    const ordinary = await cluster.createRoom('launch 2026', ['bob']);
    await cluster.call('bob', 'RoomService/ArchiveRoom', { room: ordinary });

    const page = await people.openAs('carol', { path: `/rooms/${ordinary}` });
    await page.getByText("This room is archived, so you can't join it.").waitFor();
    assert.equal(await page.getByRole('button', { name: /^Join/ }).count(), 0);
    await page.goto('/browse/archived');
    await page.getByRole('link', { name: 'launch 2019' }).click();
    await page.getByText('You can join it to read and search its imported history.').waitFor();
    await button(page, 'Join to read').click();
    await waitForMessage(page, 'Lift-off');
    await page.getByText('This room is archived. You can still read and search it.').waitFor();
  });

  test("imported history that was handed over shows as its user's, except to auditors and operators", async context => {
    const { cluster, people } = await ownCluster(context, 1, true);
    await cluster.call('carol', 'PersonService/SetProfile', { name: 'Carol Current', title: 'Surveyor' });
    const [bob, carol, dave] = await Promise.all(['bob', 'carol', 'dave'].map(name => cluster.personId(name)));
    assert.ok(bob && carol && dave);
    const call = await approvedImport(cluster);
    const users = [{ sourceId: 'U9', name: 'Gina Gone' }];
    const [locked = ''] = (await call<{ people: string[] }>('ImportUsers', { users })).people;
    const member = (person: string) => ({ person, role: 'ROLE_MEMBER' });
    const members = [{ person: bob, role: 'ROLE_OWNER' }, member(carol), member(dave), { person: locked }];
    const channel = { conversation: 'C1', visibility: 'VISIBILITY_PUBLIC', name: 'old times', members };
    const { room } = await call<{ room: string }>('ImportRoom', channel);
    const root = item('MESSAGE', locked, 0, { text: 'The tollgate opens' });
    const mistake = item('MESSAGE', bob, 1, { text: 'Wrong channel' });
    const reply = item('MESSAGE', locked, 2, { text: 'At nine', target: root.id });
    const reaction = item('REACTION', locked, 3, { text: '👍', target: root.id });
    await call('ImportItems', { room, items: [root, mistake, reply, reaction] });

    const page = await people.openAs('carol', { path: `/rooms/${room}` });
    const row = page.locator('.room-main .message', { hasText: 'tollgate' });
    await row.getByText('Gina Gone').waitFor();
    await call('MatchUsers', { users: [{ sourceId: 'U9', person: carol }] });
    await cluster.waitApplied();
    await page.reload();
    await row.getByText('Carol Current').waitFor();
    await call('ImportItems', { room, items: [{ id: mistake.id, kind: 'IMPORT_ITEM_KIND_DELETION' }] });
    await call('ImportRoom', { ...channel, members: [], removedMembers: [dave] });
    await page.getByText('An import from Slack removed dave from this room').waitFor();
    await cluster.call('bob', 'MessageService/SendMessage', { room, text: 'Hello @Gina Gone', mentions: [locked] });
    await page.locator('.mention.own', { hasText: '@Carol Current' }).waitFor();
    assert.deepEqual(await row.locator('.avatar').allTextContents(), ['CC', 'CC']);
    assert.doesNotMatch(await page.locator('.room-main').innerText(), /Gina Gone|Wrong channel/);
    await row.locator('.reactions button').hover();
    await page.getByRole('tooltip').getByText('Carol Current').waitFor();
    await row.locator('.face').click();
    await page.locator('.person-card').getByText('Surveyor').waitFor();
    await row.hover();
    await button(row, 'More').click();
    await page.getByRole('menuitem', { name: /^Forward/ }).waitFor();
    assert.equal(await page.getByRole('menuitem', { name: /^(Edit|Delete)/ }).count(), 0);
    await page.keyboard.press('Escape');
    await row.locator('.replies').click();
    await page.locator('.message', { hasText: 'At nine' }).getByText('Carol Current').waitFor();
    await cluster.waitIndexed('carol', room, 'tollgate');
    await page.goto('/search?text=tollgate');
    await page.locator('.hits li').getByText('Carol Current').waitFor();

    // An import makes a room private only while it has no members.
    const empty = { conversation: 'C2', visibility: 'VISIBILITY_PUBLIC', name: 'attic' };
    const attic = await call<{ room: string }>('ImportRoom', empty);
    await call('ImportRoom', { ...empty, visibility: 'VISIBILITY_PRIVATE', members: [member(carol)] });
    await cluster.waitApplied();
    await page.goto(`/rooms/${attic.room}`);
    await page.getByText('An import from Slack made this room private').waitFor();

    const operator = await people.openAs('alice', { path: '/people' });
    await operator.getByRole('searchbox').fill('gina');
    await operator.locator('.lines li', { hasText: 'Gina Gone' }).getByText('Handed to Carol Current').waitFor();
    await operator.goto('/record/looks');
    await operator.getByText('reassigned imported history').waitFor();

    await cluster.call('alice', 'AuditService/SaveCase', { number: '2026-1', title: 'The toll' });
    const ends = new Date(Date.now() + 3_600_000).toISOString();
    const scope = { case: '2026-1', auditor: await cluster.personId('erin'), extent: { rooms: [room] }, ends };
    await withApproval(cluster, 'AuditService/AskScope', scope);
    const auditor = await people.openAs('erin', { path: '/record' });
    await auditor.getByLabel('Reason for access').fill('who opened it');
    await button(auditor, 'Start session').click();
    await auditor.getByRole('link', { name: 'old times' }).click();
    await auditor.locator('.message', { hasText: 'tollgate' }).getByText('Handed to Carol Current').waitFor();
    assert.equal(await auditor.locator('.message', { hasText: 'tollgate' }).getByText('Gina Gone').count(), 1);
    await auditor.getByText('Gina Gone took part in Slack').waitFor();
    await button(auditor, 'Full history').click();
    await auditor.getByText(/Import \d+ deleted the message in entry/).waitFor();
    await button(auditor, 'Show edit history').click();
    await auditor.getByText(/Deleted by import \d+/).waitFor();
  });

  // Promise two-person-rule: The operator who approves a withdrawal sees which import it erases.
  test('an operator sees what withdrawing an import erases, and approves it', async context => {
    const { cluster, people } = await ownCluster(context);
    const call = await approvedImport(cluster);
    await call('RequestWithdrawal', { requestId: crypto.randomUUID() });
    const page = await people.openAs('olga');
    await page.getByRole('link', { name: 'Pending tasks' }).click();
    const request = page.locator('.acts li', {
      hasText: /alice wants to withdraw import \d+\. This permanently erases/,
    });
    await request.getByText('export.zip').waitFor();
    await request.getByText('legal hold').waitFor();
    assert.deepEqual(await accessibilityViolations(page), []);
    await button(request, 'Approve').click();
    await request.waitFor({ state: 'detached' });
    await call('WithdrawImport', {});
  });
}
