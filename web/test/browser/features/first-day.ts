// An operator sets up a company: invitations in bulk, rooms that follow a group, and a policy with comments.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PersonJson } from '../../../src/gen/hansard/v1/person_pb.ts';
import { accessibilityViolations } from '../accessibility.ts';
import { provision } from '../directory.ts';
import { ownCluster, withApproval } from '../own-cluster.ts';
import { button } from '../sidebar.ts';

const STAFF = 300;

export function firstDay(): void {
  test('an operator invites 300 pasted addresses by e-mail, and no line is lost', async context => {
    const { cluster, people } = await ownCluster(context);
    await provision(cluster, 'User', { userName: 'known@example.com', externalId: 'known' });
    const staff = Array.from({ length: STAFF }, (_, number) => [`Staff ${number}`, `staff${number}@example.com`]);
    const [mistyped, refused] = ['Typo;typo@example', `${'Long'.repeat(70)};long@example.com`];
    const lines = ['Name;E-mail', mistyped, ...staff.map(cells => cells.join(';')), 'known@example.com', refused];
    const alice = await people.openAs('alice', { path: '/people' });
    const dialog = alice.getByRole('dialog');
    const field = dialog.getByLabel('E-mail addresses');
    await button(alice, 'Invite by e-mail').click();
    await field.fill([...lines, 'STAFF1@example.com'].join('\n'));
    await alice.keyboard.press('Escape');
    await button(alice, 'Invite by e-mail').click();
    await dialog.getByText('Line 2: No valid e-mail address was found.').waitFor();
    await dialog.getByText('1 line repeats an address.').waitFor();
    assert.deepEqual(await accessibilityViolations(alice), []);

    const hasProgress = alice.waitForFunction(() => document.querySelector('progress')?.value);
    await button(dialog, `Send ${STAFF + 2} invitations`).click();
    await hasProgress;
    await dialog.getByText(`Invited: ${STAFF}. Already had an account: 1. Not invited: 2.`).waitFor();
    const results = dialog.getByRole('listitem');
    assert.match(await results.nth(0).innerText(), /^Typo;typo@example\s+Line 2/);
    assert.match(await results.nth(1).innerText(), /long@example.com>\s+Failed: .*name/);
    assert.match(await results.nth(2).innerText(), /^known@example.com\s+Already has an account/);
    assert.deepEqual(await accessibilityViolations(alice), []);
    await button(dialog, 'Try again').click();
    await button(dialog, 'Edit remaining lines').click();
    assert.equal(await field.inputValue(), `${mistyped}\n${refused}`);

    // An address that is submitted again gets no second account.
    await field.fill('typo@example.com\nstaff0@example.com');
    await button(dialog, 'Send 2 invitations').click();
    await dialog.getByText('Invited: 2. Already had an account: 0. Not invited: 0.').waitFor();
    await button(dialog, 'Done').click();
    await button(alice, 'Show more').click();
    const pending = alice.locator('main .lines > li', { hasText: 'Invitation pending' });
    await pending.filter({ hasText: 'typo@example.com' }).waitFor();
    assert.equal(await pending.count(), STAFF + 1);
    const all = await cluster.call<{ people: PersonJson[] }>('alice', 'PersonService/ListPeople', { pageSize: 1000 });
    const invited = all.people.filter(({ invitationPending }) => invitationPending);
    assert.deepEqual(
      invited.map(({ name, email }) => [name, email]).sort(),
      [...staff, ['typo', 'typo@example.com']].sort(),
    );
  });

  test('the policy editor keeps comments, and the list of users shows a guest’s sponsor', async context => {
    const { cluster, people } = await ownCluster(context);
    const text = `# Agreed with the works council.
[guests]
invited_by = ["sales"] # Support may follow.
url = "https://guests.example.com"

[segments.sales]
people = ["${await cluster.personId('pia')}"]
`;
    await withApproval(cluster, 'PolicyService/ProposePolicy', { text });
    const alice = await people.openAs('alice', { path: '/rules' });
    const editor = alice.getByRole('textbox', { name: 'Policy text' });
    await button(alice, 'Edit').click();
    const draft = await editor.inputValue();
    assert.ok(draft.startsWith(text.slice(0, text.indexOf('people ='))), draft);
    await editor.fill(draft.replace('Support may follow.', 'Support has declined.'));
    await button(alice, 'Submit for approval').click();
    await alice.getByText('Proposed, not active').waitFor();
    assert.deepEqual(await alice.locator('ol :is(.old, .new) code').allInnerTexts(), [
      'invited_by = ["sales"] # Support may follow.',
      'invited_by = ["sales"] # Support has declined.',
    ]);

    const ends = new Date(Date.now() + 86_400_000).toISOString();
    const guest = { name: 'Dana Ortiz', email: 'dana@customer.example', organisation: 'Globex', ends };
    await cluster.call('pia', 'GuestService/CreateGuest', guest);
    await cluster.waitApplied();
    await alice.goto('/people');
    const row = alice.locator('main .lines > li', { hasText: guest.name });
    await row.getByText('Sponsor: pia').waitFor();
    assert.match(await row.innerText(), /Invitation pending.*Globex · dana@customer.example/s);
  });

  test('a room shows how its group adds and removes members', async context => {
    const { cluster, people } = await ownCluster(context);
    const names = ['ann', 'ben', 'cem'];
    // A group adds only users who have an account.
    for (const name of names) await cluster.call(name, 'PersonService/SetProfile', { name });
    const [ann, ben, cem] = await Promise.all(names.map(name => cluster.personId(name)));
    const salesWith = (...ids: unknown[]) => ({ displayName: 'Sales', members: ids.map(value => ({ value })) });
    await provision(cluster, 'Group', salesWith(ann, ben, cem));
    await cluster.waitApplied();
    const { groups } = await cluster.call<{ groups: { id: string }[] }>('alice', 'PersonService/ListGroups');
    const sales = groups[0]?.id;
    const room = await cluster.createRoom('deals', ['alice'], { visibility: 'VISIBILITY_PRIVATE' });
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    const link = (group = '', to = room) => cluster.call('alice', 'RoomService/SetRoomGroup', { room: to, group });
    const line = (text: string | RegExp): Promise<void> => alice.locator('.system', { hasText: text }).waitFor();
    await link(sales);
    await line('alice linked this room to the group Sales');
    await line(/^\w+, \w+,? and \w+ were added automatically/);
    await provision(cluster, 'Group', salesWith(ann, ben), sales);
    await line("cem was removed because they are no longer in this room's group");
    await link();
    await line('alice stopped adding and removing members automatically');

    const general = await cluster.createRoom('all staff', ['alice']);
    await link('everyone', general);
    await alice.goto(`/rooms/${general}`);
    await line('alice made this a default room for all employees');
  });
}
