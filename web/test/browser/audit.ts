// Promise audits-are-scoped: In the web client, an auditor sees edits and deletions after giving a reason, and records
// officers see that access.
// Promise tampering-is-found: An auditor's export from the web client matches the signed audit log, as `audit verify`
// and an independent reader confirm.
// Promise members-only: The next user who signs in to a tab sees none of the previous user's data, and sends nothing in
// that user's name.
// Promise erased-is-gone: Erased content is removed from the web client's open pages and from browser storage.
// Promise users-are-informed: A user who has not accepted the notice sees nothing else in the web client, and loses no
// work.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { verifiedExport } from './exports.ts';
import { composer, type People, storedMessages, waitForMessage } from './people.ts';
import { signOut } from './sign-in.ts';

export function audit(world: () => { cluster: Cluster; people: People }): void {
  test('an approved auditor sees edits and deletions after giving a reason', async () => {
    const { cluster, people } = world();
    cluster.makeOperator('dana');
    await cluster.personId('dana');
    const room = await cluster.createRoom('offers', ['bob', 'carol'], { visibility: 'VISIBILITY_PRIVATE' });
    const editedSeq = await cluster.send('bob', room, 'It costs 11,900');
    await cluster.call('bob', 'MessageService/EditMessage', {
      room,
      targetSeq: String(editedSeq),
      text: 'It costs 12,400',
    });
    const deletedSeq = await cluster.send('carol', room, 'Not in writing, please');
    await cluster.call('carol', 'MessageService/RedactMessage', { room, targetSeq: String(deletedSeq) });

    const alice = await people.openAs('alice', { path: '/record/cases' });
    await alice.getByRole('button', { name: 'Open a case' }).click();
    await alice.getByLabel('Case number').fill('2026-014');
    await alice.getByLabel('Title').fill('An offer');
    await alice.getByRole('button', { name: 'Create', exact: true }).click();
    await alice.getByRole('button', { name: 'Grant access' }).click();
    await alice.getByRole('combobox', { name: 'Find people' }).fill('erin');
    await alice.getByRole('option', { name: 'erin' }).click();
    await alice.getByRole('button', { name: '+ Room' }).click();
    await alice.getByRole('combobox', { name: /^Find a room/ }).fill(`/rooms/${room}`);
    await alice.keyboard.press('Enter');
    await alice.getByRole('button', { name: 'Request approval' }).click();
    await alice.getByText('Pending approval', { exact: true }).waitFor();

    const dana = await people.openAs('dana', { path: '/people' });
    await dana.getByText('wants to grant an auditor access').waitFor();
    await dana.getByRole('button', { name: 'Approve', exact: true }).click();
    await dana.getByText('wants to grant an auditor access').waitFor({ state: 'detached' });

    const erin = await people.openAs('erin', { path: '/record' });
    await erin.getByLabel('Reason for access').fill('the price of Tuesday');
    await erin.getByRole('button', { name: 'Start session' }).click();
    // The search also finds edited and deleted messages, and links to them.
    await erin.getByRole('searchbox', { name: /^Search all messages/ }).fill('writing');
    await erin.getByRole('button', { name: 'Search', exact: true }).click();
    await erin.getByRole('checkbox', { name: /carol in offers/ }).check();
    await erin.getByRole('button', { name: 'Add 1 message to collection' }).click();
    await erin.getByRole('dialog').getByLabel('Collection').fill('For the court');
    await erin.getByRole('dialog').getByLabel('Note').fill('Carol knew');
    await erin.getByRole('dialog').getByRole('button', { name: 'Add', exact: true }).click();
    await erin.getByRole('link', { name: /Not in writing/ }).click();
    await erin.locator('.message:focus', { hasText: 'Not in writing' }).waitFor();
    await erin.getByRole('button', { name: 'Full history' }).click();
    const changed = erin.locator('.message', { hasText: '12,400' });
    await changed.getByRole('button', { name: 'Show edit history' }).click();
    await changed.getByText('It costs 11,900').waitFor();
    assert.match(await changed.locator('header time').innerText(), / GMT\+[12]$/);
    const deleted = erin.locator('.message', { hasText: 'Deleted' });
    await deleted.getByRole('button', { name: 'Show edit history' }).click();
    await deleted.getByText('Not in writing, please').waitFor();
    await erin.getByRole('complementary', { name: '2 members at that time' }).getByText('carol').waitFor();

    await erin.goBack();
    await erin.getByRole('link', { name: 'Collections' }).click();
    await erin.getByRole('link', { name: 'For the court' }).click();
    await erin.getByText('Carol knew').waitFor();
    await erin.getByTitle(room).getByText('offers').waitFor();
    await erin.getByRole('button', { name: 'Who had access' }).click();
    await erin
      .getByRole('list', { name: 'Who had access' })
      .getByText(await cluster.personId('bob'))
      .waitFor();
    await erin.getByRole('checkbox', { name: /^RSMF/ }).check();
    await erin.getByLabel('Production number prefix').fill('ACME');
    await erin.getByText(`'For the court' --folder ./export --format html,rsmf --files --numbers ACME`).waitFor();
    const download = erin.waitForEvent('download');
    await erin.getByRole('button', { name: 'Export', exact: true }).click();
    const files = [...(await verifiedExport(await download)).keys()];
    assert.equal((await download).suggestedFilename(), 'for-the-court.zip');
    assert.ok(files.includes('html/index.html') && files.some(path => path.startsWith('rsmf/')), files.join());

    // A scope that is granted now is available in her next audit session.
    const invoices = await cluster.createRoom('invoices', ['bob'], { visibility: 'VISIBILITY_PRIVATE' });
    await cluster.sendMany('bob', invoices, 'remittance', 104);
    await cluster.send('bob', invoices, 'final remittance');
    await cluster.waitIndexed('bob', invoices, 'final');
    const ends = new Date(Date.now() + 3_600_000).toISOString();
    const scope = { case: '2026-014', auditor: await cluster.personId('erin'), extent: { rooms: [invoices] }, ends };
    const { act } = await cluster.call<{ act: { id: string } }>('alice', 'AuditService/AskScope', scope);
    await cluster.call('dana', 'AccountService/ConfirmAct', { id: act.id });
    await erin.getByRole('link', { name: 'Conversations', exact: true }).click();
    await erin.getByRole('button', { name: 'End session', exact: true }).click();
    await erin.getByLabel('Reason for access').fill('who paid');
    await erin.getByRole('button', { name: 'Start session' }).click();
    await erin.getByRole('link', { name: 'invoices' }).waitFor();

    // A selection can be larger than one request.
    await erin.getByRole('searchbox', { name: /^Search all messages/ }).fill('remittance');
    await erin.getByRole('button', { name: 'Search', exact: true }).click();
    const boxes = erin.getByRole('list', { name: 'Search results' }).getByRole('checkbox');
    await boxes.first().waitFor();
    for (let count = await boxes.count(); count < 105; count = await boxes.count()) {
      await erin.getByRole('button', { name: 'Show more' }).click();
      await boxes.nth(count).waitFor();
    }
    await boxes.evaluateAll(async all => {
      for (const box of all) await new Promise(done => setTimeout(done, 0, (box as HTMLElement).click()));
    });
    await erin.getByRole('button', { name: 'Add 105 messages to collection' }).click();
    await erin.getByRole('dialog').getByLabel('Collection').fill('Payments');
    await erin.getByRole('dialog').getByRole('button', { name: 'Add', exact: true }).click();
    await erin.getByText('Added to “Payments”.').waitFor();
    type Listed = { collections: { name: string; messages: string }[] };
    const { collections } = await cluster.call<Listed>('erin', 'AuditService/ListCollections', { case: '2026-014' });
    assert.equal(Number(collections.find(({ name }) => name === 'Payments')?.messages), 105);

    await alice.getByRole('link', { name: 'Access log' }).click();
    await alice.getByText('the price of Tuesday').first().waitFor();
    await alice.getByText('who paid').first().waitFor();
    await alice.getByTitle(room).first().waitFor();
    await alice.getByRole('link', { name: 'Integrity' }).click();
    await alice.getByText('Future checks in this browser will detect').waitFor();
    await alice.getByRole('button', { name: 'Check again' }).click();
    await alice.getByText('is unchanged').waitFor();
    await Promise.all([alice, dana, erin].map(page => page.context().close()));
  });

  test('an auditor sees read confirmations, scheduled messages and drafts', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('travel', ['bob', 'carol', 'dana'], { visibility: 'VISIBILITY_PRIVATE' });
    const seq = String(await cluster.send('bob', room, 'Trains, not planes, from March on'));
    const due = new Date(Date.now() + 3_600_000).toISOString();
    await cluster.call('bob', 'MessageService/AskAcknowledgement', { room, seq, due });
    await cluster.call('carol', 'MessageService/Acknowledge', { room, seq });
    await cluster.call('bob', 'MessageService/ScheduleMessage', { room, text: 'No taxis either', sendAt: due });
    await cluster.call('bob', 'MessageService/SaveDraft', { room, text: 'And no hotels' });
    await cluster.call('bob', 'RoomService/RenameRoom', { room, name: 'travel rules' });
    const scope = { case: '2026-014', auditor: await cluster.personId('erin'), extent: { rooms: [room] }, ends: due };
    const { act } = await cluster.call<{ act: { id: string } }>('alice', 'AuditService/AskScope', scope);
    await cluster.call('dana', 'AccountService/ConfirmAct', { id: act.id });

    const erin = await people.openAs('erin', { path: `/record/talks/${room}` });
    await erin.getByLabel('Reason for access').fill('the new rules');
    await erin.getByRole('button', { name: 'Start session' }).click();
    await erin.getByRole('heading', { name: 'travel rules' }).waitFor();
    await erin.getByRole('button', { name: 'View confirmations' }).click();
    const confirmations = erin.getByRole('table', { name: 'Confirmed by 1 of 2' });
    await confirmations.getByRole('row', { name: /carol.*GMT/ }).waitFor();
    await confirmations.getByRole('row', { name: /dana.*Not confirmed/ }).waitFor();
    await erin.locator('.message', { hasText: 'No taxis either' }).getByText("Other members can't see this").waitFor();
    await erin.locator('.message', { hasText: 'And no hotels' }).getByText('Draft, never sent').waitFor();
    await erin.context().close();
  });

  test('the next user of a tab sees none of the previous auditor’s data', async () => {
    const { cluster, people } = world();
    await cluster.send('erin', await cluster.createRoom('own notes', ['erin']), 'The offer looks odd');
    const page = await people.openAs('', { path: '/record' });
    await page.getByRole('button', { name: 'Continue as erin' }).click();
    await page.getByLabel('Reason for access').fill('who knew');
    await page.getByRole('button', { name: 'Start session' }).click();
    await page.getByRole('link', { name: 'offers', exact: true }).waitFor();
    await page.getByRole('link', { name: 'own notes' }).click();
    await waitForMessage(page, 'looks odd');
    await signOut(page, 'erin');
    assert.equal(await storedMessages(page), '[]');
    await page.getByRole('button', { name: 'Continue as carol' }).click();
    await page.getByRole('button', { name: 'carol', exact: true }).waitFor();
    await page.goBack();
    await page.getByText('No cases assigned to you').waitFor();
    await page.context().close();
  });
}

export function erasure(world: () => { cluster: Cluster; people: People }): void {
  test('erased messages are removed from open pages and browser storage', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('clinic', ['carol', 'bob']);
    const seq = await cluster.send('carol', room, 'My diagnosis');
    await cluster.send('carol', room, 'Lunch?');
    const bob = await people.openAs('bob', { path: `/rooms/${room}` });
    await waitForMessage(bob, 'My diagnosis');
    // Leaving a room stores its loaded messages for offline use.
    await bob.getByRole('link', { name: 'Inbox' }).click();
    await bob.getByRole('heading', { name: 'Inbox' }).waitFor();
    assert.match(await storedMessages(bob), /My diagnosis/);
    const ground = 'GDPR 17(1)(b)';
    await cluster.call('alice', 'AuditService/EraseMessages', { room, seqs: [String(seq)], ground });
    await bob.goBack();
    await bob.getByText(`alice erased a message on request: ${ground}`).waitFor();
    await bob.getByText('This content was erased on request').waitFor();
    assert.equal(await bob.getByText('My diagnosis').count(), 0);
    const stored = await storedMessages(bob);
    assert.ok(stored.includes('Lunch?') && !stored.includes('diagnosis'), stored);
    await bob.context().close();
  });
}

/** Must run last, because every later user would have to accept the notice first. */
export function notice(world: () => { cluster: Cluster; people: People }): void {
  test('a user must accept the notice before continuing', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('notice', ['alice', 'bob']);
    const bob = await people.openAs('bob', { path: `/rooms/${room}` });
    await composer(bob).fill('half a thought');
    const text = 'All messages are kept for **seven years**.';
    await cluster.call('alice', 'AuditService/PublishNotice', { text, address: cluster.pageUrl(0) });
    await bob.reload();
    await bob.getByText('seven years').waitFor();
    await bob.getByRole('button', { name: 'I have read and accept this notice' }).click();
    await composer(bob).press('Enter');
    await bob.locator('.message[data-seq]', { hasText: 'half a thought' }).waitFor();
    await bob.context().close();
  });
}
