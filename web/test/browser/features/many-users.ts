// A company with more users than a list shows at once. It has its own cluster, so that other tests do not see them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownCluster } from '../own-cluster.ts';
import { composer, sendMessage } from '../people.ts';
import { button } from '../sidebar.ts';

const USERS = 205;
/** Twice this number exceeds the 1,000 members that the client loads for mentions. */
const PAIRS = 510;

export function manyUsers(): void {
  test('the list of users reaches the last user, with and without a search', async context => {
    const { cluster, people } = await ownCluster(context);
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

  test('a large room suggests all its members, and warns about mentions beyond the limit', async context => {
    const { cluster, people } = await ownCluster(context);
    const room = await cluster.createRoom('all staff', ['alice']);
    const names = new Map<string, string>();
    const add = async (name: string): Promise<void> => {
      const body = { name, email: `${name.replace(' ', '.')}@example.com` };
      const { person } = await cluster.call<{ person: { id: string } }>('alice', 'OperatorService/InviteByEmail', body);
      await cluster.call('alice', 'RoomService/InviteMember', { room, person: person.id });
      names.set(person.id, name);
    };
    for (let start = 0; start < PAIRS; start += 10) {
      const families = Array.from({ length: 10 }, (_, offset) => `Family${start + offset}x`);
      await Promise.all(families.flatMap(family => [add(`Ann ${family}`), add(`Ben ${family}`)]));
    }
    type Members = { members: { person: string }[] };
    const { members } = await cluster.call<Members>('alice', 'RoomService/ListMembers', { room, pageSize: 1000 });
    const loaded = members.flatMap(({ person }) => names.get(person) ?? []);
    const families = loaded.map(name => name.split(' ')[1]);
    // Only one of this family is among the members that the client loads.
    const divided = families.find(family => families.indexOf(family) === families.lastIndexOf(family));
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await composer(alice).pressSequentially(`@${divided}`);
    for (const name of ['Ann', 'Ben']) await alice.getByRole('option', { name: `${name} ${divided}` }).waitFor();

    const mentions = loaded.slice(0, 52).map(name => `@${name}`);
    await sendMessage(alice, `${mentions.join(', ')}: welcome`);
    await alice.getByRole('dialog').getByText("2 mentions in this message won't notify anyone.").waitFor();
  });
}
