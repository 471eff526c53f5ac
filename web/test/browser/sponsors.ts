// Employees invite guests and manage their rooms' members without an operator.
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { Locator, Page } from 'playwright-core';
import type { ListGuestsResponseJson } from '../../src/gen/hansard/v1/guest_pb.ts';
import type { Cluster } from './cluster.ts';
import { provision } from './directory.ts';
import { composer, type People, PHONE, waitForMessage } from './people.ts';
import type { Router } from './routers.ts';
import { button, pickUser } from './sidebar.ts';

const PASSWORD = 'a sentence to remember';
const PRIVATE = { visibility: 'VISIBILITY_PRIVATE' };
const DAY_MS = 86_400_000;
const POLL_MS = 100;

/** Publishes a notice and activates a policy. Sam may contact external users, and Tess needs approval for each. */
async function setUp(cluster: Cluster, url: string): Promise<void> {
  cluster.makeOperator('olga');
  const acceptNotice = async (person: string): Promise<void> => {
    const { notice } = await cluster.call<{ notice?: { version: string } }>(person, 'AuditService/GetNotice');
    if (notice) await cluster.call(person, 'AuditService/AcceptNotice', { version: notice.version });
    await cluster.waitApplied();
  };
  await acceptNotice('alice');
  await cluster.call('alice', 'AuditService/PublishNotice', { text: 'We keep all messages.', address: url });
  for (const person of ['alice', 'olga', 'sam', 'tess', 'una']) await acceptNotice(person);
  for (const name of ['sam', 'tess', 'una']) await cluster.call(name, 'PersonService/SetProfile', { name });
  const [sam, tess] = await Promise.all(['sam', 'tess'].map(name => cluster.personId(name)));
  const text = `
    outside_talks_to = ["sales"]
    [guests]
    invited_by = ["sales", "support"]
    max_days = 60
    url = "${url}"
    [segments.sales]
    people = ["${sam}"]
    [segments.support]
    people = ["${tess}"]`;
  const { act } = await cluster.call<{ act: { id: string } }>('alice', 'PolicyService/ProposePolicy', { text });
  await cluster.call('olga', 'AccountService/ConfirmAct', { id: act.id });
  while (!(await cluster.call<ListGuestsResponseJson>('sam', 'GuestService/ListGuests')).mayInvite) await wait(POLL_MS);
}

const emailOf = (name: string): string => `${name.toLowerCase()}@customer.example`;

/** Opens the dialog from the details panel, and fills in the guest's name and e-mail address. */
async function beginInvitation(page: Page, name: string): Promise<Locator> {
  await button(page, 'Invite a guest').click();
  const dialog = page.getByRole('dialog', { name: 'Invite a guest' });
  await dialog.getByLabel('Name', { exact: true }).fill(name);
  await dialog.getByLabel('E-mail', { exact: true }).fill(emailOf(name));
  return dialog;
}

const close = (dialog: Locator): Promise<void> => button(dialog, 'Close').first().click();
const linkIn = (dialog: Locator): Promise<string> => dialog.getByLabel('Send this link to').inputValue();
const linkInEmail = (email: string): string => /http\S+\/join#[\w-]+/.exec(email)?.[0] ?? assert.fail(email);

async function join(guest: Page): Promise<void> {
  await guest.getByLabel('Password').fill(PASSWORD);
  await button(guest, 'Join').click();
  await guest.getByText('We keep all messages.').waitFor();
  await button(guest, 'I have read and accept this notice').click();
}

async function signIn(page: Page, name: string, password: string): Promise<void> {
  await page.getByLabel('User name or e-mail').fill(emailOf(name));
  await page.getByLabel('Password').fill(password);
  await button(page, 'Sign in').click();
}

/** These tests must come last, because their notice and their policy stay in force. */
export function sponsors(world: () => { cluster: Cluster; people: People }): void {
  let dmz: Router | undefined;
  const prepared = async (): Promise<{ cluster: Cluster; people: People; url: string }> => {
    const { cluster, people } = world();
    const isFirst = !dmz;
    dmz ??= await cluster.startSignInRouter('Acme', { zone: 'dmz' });
    const url = new URL(dmz.address).origin;
    if (isFirst) await setUp(cluster, url);
    return { cluster, people, url };
  };
  const createGuest = async (name: string, organisation: string): Promise<string> => {
    const body = { name, email: emailOf(name), organisation, ends: new Date(Date.now() + DAY_MS).toISOString() };
    return (await world().cluster.call<{ person: { id: string } }>('sam', 'GuestService/CreateGuest', body)).person.id;
  };

  describe('with sponsors', () => {
    after(() => dmz?.stop());

    test('a sponsored guest follows a link on a phone, lands in the room and answers', async () => {
      const { cluster, people, url } = await prepared();
      const room = await cluster.createRoom('Globex offer', ['sam'], PRIVATE);
      const sam = await people.openAs('sam', { ...PHONE, path: `/rooms/${room}?details` });
      const dialog = await beginInvitation(sam, 'Carla');
      await dialog.getByLabel('Organisation').fill('Globex');
      await dialog.getByText('At most 60 days').waitFor();
      await dialog.getByLabel('Copy a link').check();
      await button(dialog, 'Invite').click();
      const link = await linkIn(dialog);
      assert.ok(link.startsWith(`${url}/join#`), link);
      await close(dialog);
      await sam.locator('.people li', { hasText: 'Carla' }).getByText('Globex').waitFor();
      await sam.locator('.people li', { hasText: 'Carla' }).locator('.person').click();
      const card = sam.locator('.person-card');
      await card.getByText('has not accepted yet').waitFor();
      await card.locator('.facts > div', { hasText: 'Sponsor' }).getByText('sam').waitFor();
      await cluster.send('sam', room, 'Does the offer suit you?');

      const carla = await people.openAs('', { ...PHONE, path: link });
      await carla.getByText('sam has invited you.').waitFor();
      await join(carla);
      await waitForMessage(carla, 'Does the offer suit you?');
      await composer(carla).fill('It does.');
      await button(carla, 'Send').click();
      await sam.goto(`/rooms/${room}`);
      await waitForMessage(sam, 'It does.');

      // The used link leads to the sign-in page.
      const later = await people.openAs('', { path: link });
      await later.getByRole('link', { name: 'Sign in' }).click();
      await signIn(later, 'Carla', PASSWORD);
      await waitForMessage(later, 'It does.');

      await sam.goto('/contacts');
      const line = sam.locator('.guests li', { hasText: 'Carla' });
      await line.getByText('Active', { exact: true }).waitFor();
      await button(line, 'End now').click();
      await button(line.getByRole('dialog'), 'End now').click();
      await line.getByText('Ended').waitFor();
      await later.getByRole('heading', { name: 'Sign in to Acme' }).waitFor();
      await signIn(later, 'Carla', PASSWORD);
      await later.getByRole('alert').getByText('the person who invited you').waitFor();
      await sam.goto(`/rooms/${room}?details`);
      await sam.locator('.people li', { hasText: 'Carla' }).getByText('Access ended · Globex').waitFor();
      await sam.goto('/contacts');
      await button(line, 'Reactivate').click();
      await button(line, 'Save').click();
      await line.getByText('Active', { exact: true }).waitFor();
      await Promise.all([sam, carla, later].map(page => page.context().close()));
    });

    test('a sponsor is offered a link if no worker sends the e-mail, and a new link replaces it', async () => {
      const { cluster, people } = await prepared();
      const room = await cluster.createRoom('Initech offer', ['sam'], PRIVATE);
      const sam = await people.openAs('sam', { path: `/rooms/${room}?details` });
      const dialog = await beginInvitation(sam, 'Dev');
      await dialog.getByLabel('Organisation').fill('Initech');
      await button(dialog, 'Invite').click();
      await dialog.getByText('is still queued').waitFor();
      await button(dialog, 'Create a link instead').click();
      const first = await linkIn(dialog);

      await sam.goto('/contacts');
      const line = sam.locator('.guests li', { hasText: emailOf('Dev') });
      await line.getByText('Invited', { exact: true }).waitFor();
      await button(line, 'Send e-mail again').click();
      await line.getByRole('alert').getByText('less than five minutes ago').waitFor();
      await close(line);
      await button(line, 'Copy a new link').click();
      const second = await linkIn(line);
      const dev = await people.openAs('', { path: first });
      await dev.getByRole('heading', { name: "This invitation can't be used" }).waitFor();
      await dev.goto(second);
      await dev.getByRole('heading', { name: 'Join Acme' }).waitFor();
      await Promise.all([sam, dev].map(page => page.context().close()));
    });

    test('a sponsored guest is invited by e-mail, and resets their own password', async () => {
      const { cluster, people, url } = await prepared();
      const room = await cluster.createRoom('Hooli offer', ['sam'], PRIVATE);
      const mail = await cluster.startMail();
      try {
        const sam = await people.openAs('sam', { path: `/rooms/${room}?details` });
        const dialog = await beginInvitation(sam, 'Erin');
        await dialog.getByLabel('Organisation').fill('Hooli');
        await button(dialog, 'Invite').click();
        await dialog.getByText(`on its way to ${emailOf('Erin')}`).waitFor();
        const erin = await people.openAs('', { path: linkInEmail(await mail.take(emailOf('Erin'))) });
        await join(erin);
        await erin.getByRole('textbox', { name: 'Message Hooli offer' }).waitFor();

        const forgetful = await people.openAs('', { path: url });
        const requestLink = async (name: string): Promise<string> => {
          await forgetful.getByRole('link', { name: 'Forgot your password?' }).click();
          await forgetful.getByRole('heading', { name: 'Reset your password' }).waitFor();
          await forgetful.getByLabel('User name or e-mail').fill(emailOf(name));
          await button(forgetful, 'Send link').click();
          await forgetful.getByText('If no e-mail arrives').waitFor();
          return forgetful.getByRole('main').innerText();
        };
        const forUnknown = await requestLink('Unknown');
        await forgetful.getByRole('link', { name: 'Back to sign-in' }).click();
        assert.equal(await requestLink('Erin'), forUnknown);
        await forgetful.goto(linkInEmail(await mail.take(emailOf('Erin'))));
        await forgetful.getByLabel('New password').fill('another long sentence');
        await button(forgetful, 'Save and sign in').click();
        await forgetful.getByRole('textbox', { name: 'Message Hooli offer' }).waitFor();
        // The reset ends her other sessions.
        await signIn(erin, 'Erin', 'another long sentence');
        await erin.getByRole('textbox', { name: 'Message Hooli offer' }).waitFor();
        await Promise.all([sam, erin, forgetful].map(page => page.context().close()));
      } finally {
        await mail.stop();
      }
    });

    test('an employee who was invited by e-mail needs no sponsor, and can sign in again', async () => {
      const { cluster, people } = await prepared();
      const [mail, router] = await Promise.all([cluster.startMail(), cluster.startSignInRouter('Acme')]);
      try {
        await cluster.call('alice', 'OperatorService/InviteByEmail', { name: 'Finn', email: emailOf('Finn') });
        const { hash } = new URL(linkInEmail(await mail.take(emailOf('Finn'))));
        const finn = await people.openAs('', { baseURL: router.address, path: `/join${hash}` });
        await join(finn);
        await finn.getByRole('link', { name: 'Browse rooms' }).waitFor();
        const later = await people.openAs('', { baseURL: router.address });
        await signIn(later, 'Finn', PASSWORD);
        await button(later, 'Finn').waitFor();
        await Promise.all([finn, later].map(page => page.context().close()));
      } finally {
        await Promise.all([mail.stop(), router.stop()]);
      }
    });

    test('a sponsor can add guests of only one organisation to a room', async () => {
      const { cluster, people } = await prepared();
      const room = await cluster.createRoom('Umbrella offer', ['sam'], PRIVATE);
      const sam = await people.openAs('sam', { path: `/rooms/${room}?details` });
      const refused = await beginInvitation(sam, 'Hal');
      await refused.getByLabel('Organisation').fill('Stark');
      // The room gets its first guest while the dialog is open.
      await createGuest('Carla', 'Globex');
      const person = await createGuest('Gina', 'Umbrella');
      await cluster.call('sam', 'RoomService/InviteMember', { room, person, role: 'ROLE_GUEST' });
      await button(refused, 'Invite').click();
      await refused.getByRole('alert').getByText('Invite them to a separate room').waitFor();
      await button(refused, 'Cancel').click();

      // Ivo's account has ended, so the invitation must reactivate it.
      await cluster.call('sam', 'GuestService/SetGuestEnd', { person: await createGuest('Ivo', 'Umbrella') });
      const dialog = await beginInvitation(sam, 'Ivo');
      assert.equal(await dialog.getByLabel('Organisation').inputValue(), 'Umbrella');
      assert.equal(await dialog.getByLabel('Organisation').isEditable(), false);

      // An address in another domain, or of another organisation's guest, may be a different customer.
      const [address, confirmation] = [dialog.locator('[name=email]'), dialog.getByLabel('works for Umbrella')];
      await address.fill('gus@elsewhere.example');
      const isValid = (): Promise<unknown> => address.evaluate(it => (it as HTMLInputElement).form?.checkValidity());
      await dialog.getByText('addresses in another domain').waitFor();
      assert.equal(await isValid(), false);
      await confirmation.check();
      assert.equal(await isValid(), true);
      await address.fill(emailOf('Carla'));
      await dialog.getByText('your guest from Globex').waitFor();
      assert.equal(await isValid(), false);
      await address.fill(emailOf('Ivo'));
      await confirmation.waitFor({ state: 'detached' });
      await dialog.getByLabel('Copy a link').check();
      await button(dialog, 'Invite').click();
      await linkIn(dialog);
      await sam.getByRole('heading', { name: '3 members' }).waitFor();
      await sam.context().close();
    });

    test('a sponsor requests approval with history, and the waiting guest then lands in the room', async () => {
      const { cluster, people } = await prepared();
      const room = await cluster.createRoom('Wayne ticket', ['tess'], PRIVATE);
      await cluster.send('tess', room, 'The story so far');
      await cluster.call('tess', 'RoomService/ShareRoomHistory', { room });
      const tess = await people.openAs('tess', { path: `/rooms/${room}?details` });
      const dialog = await beginInvitation(tess, 'Jo');
      await dialog.getByLabel('Organisation').fill('Wayne');
      await dialog.getByLabel('Copy a link').check();
      await button(dialog, 'Invite').click();
      await dialog.getByLabel('Reason').fill('Ticket 4711');
      await dialog.getByLabel('Include earlier messages').check();
      await button(dialog, 'Send request').click();
      const jo = await people.openAs('', { ...PHONE, path: await linkIn(dialog) });
      await join(jo);
      await jo.getByText("You aren't in a room yet").waitFor();
      assert.equal(await jo.getByRole('link', { name: 'Browse rooms' }).count(), 0);
      await tess.goto('/contacts');
      await tess
        .locator('.lines li', { hasText: 'tess wants to add Jo to Wayne ticket' })
        .getByText('Pending')
        .waitFor();

      const alice = await people.openAs('alice', { path: '/contacts' });
      const request = alice.locator('.lines li', { hasText: 'Ticket 4711' });
      await request.getByText('Includes earlier messages').waitFor();
      await button(request, 'Approve').click();
      await waitForMessage(jo, 'The story so far');
      await Promise.all([tess, jo, alice].map(page => page.context().close()));
    });

    test('a sponsor requests approval for an existing guest, which is granted without history', async () => {
      const { cluster, people } = await prepared();
      const room = await cluster.createRoom('Tyrell offer', ['sam', 'una'], PRIVATE);
      const kai = await createGuest('Kai', 'Tyrell');
      // Una is not allowed to sponsor guests, or to meet them.
      const sam = await people.openAs('sam', { path: `/rooms/${room}?details` });
      await button(sam, 'Invite').click();
      await pickUser(sam, 'Kai');
      const dialog = sam.getByRole('dialog', { name: 'Request approval to add Kai' });
      await dialog.getByText("This room doesn't share its history").waitFor();
      await dialog.getByLabel('Reason').fill('Una runs the demo');
      await dialog.getByLabel('Include earlier messages').check();
      await button(dialog, 'Send request').click();
      await dialog.waitFor({ state: 'detached' });
      const alice = await people.openAs('alice', { path: '/waits' });
      await button(alice.locator('.lines li', { hasText: 'Una runs the demo' }), 'Approve without history').click();
      await sam.locator('.people li', { hasText: 'Kai' }).waitFor();
      type Contacts = { contacts: { person: string; withHistory?: boolean }[] };
      const { contacts } = await cluster.call<Contacts>('alice', 'PolicyService/ListContacts', { all: true });
      assert.deepEqual(
        contacts.filter(({ person }) => person === kai).map(({ withHistory }) => !!withHistory),
        [false],
      );
      await Promise.all([sam, alice].map(page => page.context().close()));
    });

    test('a sponsor who types /invite can request the approval that it needs', async () => {
      const { cluster, people } = await prepared();
      const room = await cluster.createRoom('Cyberdyne offer', ['sam'], PRIVATE);
      const person = await createGuest('Miles', 'Cyberdyne');
      await cluster.call('sam', 'RoomService/InviteMember', { room, person, role: 'ROLE_GUEST' });
      const sam = await people.openAs('sam', { path: `/rooms/${room}` });
      await composer(sam).pressSequentially('/invite @una, please\n');
      const dialog = sam.getByRole('dialog', { name: 'Request approval to add una' });
      await dialog.getByLabel('Reason').fill('Cyberdyne needs an engineer');
      await button(dialog, 'Send request').click();
      await dialog.waitFor({ state: 'detached' });
      assert.equal(await composer(sam).inputValue(), '');
      await sam.context().close();
    });

    test("a room's members follow a directory group until an owner unlinks it", async () => {
      const { cluster, people } = await prepared();
      const [una, tess] = await Promise.all(['una', 'tess'].map(name => cluster.personId(name)));
      await provision(cluster, 'Group', { displayName: 'Presales', members: [{ value: una }] });
      const room = await cluster.createRoom('presales team', ['alice', 'tess'], PRIVATE);
      await cluster.call('alice', 'RoomService/SetMemberRole', { room, person: tess, role: 'ROLE_OWNER' });
      const alice = await people.openAs('alice', { path: `/rooms/${room}?details` });
      await button(alice, 'Automatic membership').click();
      await alice.getByLabel('Members follow').selectOption({ label: 'Presales' });
      await button(alice, 'Save').click();
      await alice.locator('.people li', { hasText: 'una' }).waitFor();

      const owner = await people.openAs('tess', { path: `/rooms/${room}?details` });
      await owner.getByText('Members follow the group Presales.').waitFor();
      await button(owner, 'Automatic membership').click();
      const choice = owner.getByLabel('Members follow');
      assert.deepEqual(await choice.locator('option').allInnerTexts(), ['No group', 'Presales']);
      await choice.selectOption({ label: 'No group' });
      await button(owner, 'Save').click();
      await button(owner, 'Automatic membership').first().waitFor({ state: 'detached' });

      await button(alice, 'Automatic membership').click();
      await alice.getByLabel('Members follow').selectOption({ label: 'Everyone (default room)' });
      await button(alice, 'Save').click();
      await alice.getByText('All employees are added automatically.').waitFor();
      await alice.locator('.people').getByText('sam', { exact: true }).waitFor();
      await Promise.all([alice, owner].map(page => page.context().close()));
    });
  });
}
