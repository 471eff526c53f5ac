// History that was imported from another messenger.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { accessibilityViolations } from '../accessibility.ts';
import type { Cluster } from '../cluster.ts';
import { approvedImport } from '../imports.ts';
import { type People, waitForMessage, waitUntilInView } from '../people.ts';
import { button, roomLink } from '../sidebar.ts';

const START_US = Date.parse('2019-03-01T11:00:00Z') * 1000;

export function imported(world: () => { cluster: Cluster; people: People }): void {
  test('imported history shows its original author and time, is marked, and is never new', async context => {
    const { cluster, people } = world();
    const [ines, ivo] = [await cluster.personId('ines'), await cluster.personId('ivo')];
    const call = await approvedImport(cluster);
    const users = [{ sourceId: 'U9', name: 'Gina Gone' }];
    const [gina = ''] = (await call<{ people: string[] }>('ImportUsers', { users })).people;
    const addRoom = async (fields: object) => (await call<{ room: string }>('ImportRoom', fields)).room;
    const message = (author: string, text: string, second: number, fields = {}) => ({
      id: randomBytes(16).toString('base64'),
      kind: 'IMPORT_ITEM_KIND_MESSAGE',
      author,
      sourceAuthor: 'U1',
      sourceId: String(second),
      timeUs: String(START_US + second * 1e6),
      text,
      ...fields,
    });
    const member = (person: string) => ({ person, role: 'ROLE_MEMBER' });
    const members = [{ person: ivo, role: 'ROLE_OWNER' }, member(ines), { person: gina }];
    const room = await addRoom({ conversation: 'C1', visibility: 'VISIBILITY_PUBLIC', name: 'old times', members });
    const page = await people.openAs('ines', { path: `/rooms/${room}` });
    context.after(() => page.context().close());
    await page.getByText('The room old times was created in Slack').waitFor();

    // These arrive while the room is open.
    const root = message(gina, 'The tollgate opens', 200, { editedUs: String(START_US + 300e6) });
    const pin = { ...message(ivo, '', 400), kind: 'IMPORT_ITEM_KIND_PIN', target: root.id };
    const items = Array.from({ length: 150 }, (_, second) => message(ivo, `early ${second}`, second));
    items.push(root, message(ivo, 'A day later', 86_400, { target: root.id }), pin);
    await call('ImportItems', { room, items });
    const row = page.locator('.room-main .message', { hasText: 'tollgate' });
    await row.getByText('2 March 2019, 12:00').waitFor();
    assert.match(await row.innerText(), /Gina Gone\s*12:03\s*from Slack\s*The tollgate opens\s*edited/);
    await page.getByText('ivo pinned a message in Slack on 1 Mar 2019').waitFor();
    assert.deepEqual(await accessibilityViolations(page), []);
    await button(row, 'from Slack').click();
    await page.getByRole('dialog').getByText("Hansard didn't witness them").waitFor();
    assert.equal(await page.locator('.room-main [aria-live]').last().textContent(), '');

    await page.goto(`/rooms/${room}?pins`);
    await page.locator('.excerpts').getByText('1 March 2019, 12:03 from Slack').waitFor();
    await cluster.waitIndexed('ines', room, 'tollgate');
    await page.goto('/search?text=tollgate+before:2020-01');
    await page.locator('.hits li', { hasText: '1 March 2019, 12:03' }).getByText('from Slack').waitFor();

    const pair = { conversation: 'D1', visibility: 'VISIBILITY_DIRECT', members: [ines, gina].map(member) };
    const direct = await addRoom(pair);
    await call('ImportItems', { room: direct, items: [message(gina, 'Farewell', 0)] });
    const unopened = await addRoom({ conversation: 'C2', visibility: 'VISIBILITY_PRIVATE', name: 'attic', members });
    await call('ImportItems', { room: unopened, items: [message(ivo, 'Dust', 0)] });
    for (const id of [direct, unopened]) await roomLink(page, id).waitFor();
    assert.equal(await roomLink(page, unopened).innerText(), 'attic');
    assert.equal(await page.locator('.room-link.unread').count(), 0);
    await roomLink(page, direct).click();
    await waitForMessage(page, 'Farewell');
    await page.getByText('Gina Gone has no active account').waitFor();
    assert.equal(await page.locator('.new-line').count(), 0);

    // Ivo has read nothing. His room opens at the live message, instead of at the start of the history.
    await cluster.send('ines', room, 'Hello again');
    const later = await people.openAs('ivo', { path: `/rooms/${room}` });
    context.after(() => later.context().close());
    await waitUntilInView(later.locator('.new-line + .message:not(.continued)', { hasText: 'Hello again' }));
  });
}
