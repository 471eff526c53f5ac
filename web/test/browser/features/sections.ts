import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE } from '../people.ts';
import { button, roomLink, section } from '../sidebar.ts';

const KINDS = ['customer', 'event', 'help', 'office', 'project', 'release', 'site', 'team'];
const ROOMS_PER_KIND = 25;

export function sections(world: () => { cluster: Cluster; people: People }): void {
  test('sidebar sections with 200 rooms stay in sync across devices', async () => {
    const { cluster, people } = world();
    const createRoom = (name: string, ...others: string[]) =>
      cluster.createRoom(name, ['selma', ...others], { visibility: 'VISIBILITY_PRIVATE' });
    const [first, last] = [await createRoom('all hands'), await createRoom('yard', 'sven')];
    for (const kind of KINDS)
      await Promise.all(Array.from({ length: ROOMS_PER_KIND }, (_, index) => createRoom(`${kind} ${index + 1}`)));
    const [desktop, phone] = await Promise.all([
      people.openAs('selma', { path: `/rooms/${first}` }),
      people.openAs('selma', { ...PHONE, router: 1 }),
    ]);
    await cluster.call('sven', 'MessageService/SendMessage', {
      room: last,
      text: 'Look',
      mentions: [await cluster.personId('selma')],
    });
    const moreUnread = button(phone, '1 more unread, 1 for you');
    const [indicator, list] = [await moreUnread.boundingBox(), await phone.locator('.room-lists nav').boundingBox()];
    assert.ok(indicator && list && indicator.y >= list.y + list.height, 'the unread indicator covers no room');
    await moreUnread.tap();
    await phone.locator('.out-of-sight').waitFor({ state: 'detached' });

    await button(desktop, 'Organise sidebar').click();
    await desktop.getByLabel('Unread first').check();
    await button(desktop, 'New section').click();
    await desktop.getByRole('textbox', { name: 'Name' }).fill('Projects');
    await desktop.getByRole('searchbox').fill('project');
    await button(desktop, `Select all ${ROOMS_PER_KIND}`).click();
    await button(desktop, 'Save').click();
    await roomLink(section(phone, 'Unread'), last).waitFor();
    await section(phone, 'Projects').waitFor();
    assert.equal(await section(phone, 'Projects').getByRole('link').count(), ROOMS_PER_KIND);

    // Each of these changes is made before the previous change has been saved to the account.
    await desktop.evaluate(() => {
      for (const fold of document.querySelectorAll<HTMLElement>('.fold')) fold.click();
    });
    await phone.locator('.fold[aria-expanded=false]').nth(2).waitFor();
    await roomLink(desktop, first).press('ArrowRight');
    await desktop.locator('[role=menuitemradio]:focus').press('Home');
    await desktop.keyboard.press('Enter');
    await section(desktop, 'Favourites').locator('a:focus').waitFor();

    const devtools = await phone.context().newCDPSession(phone);
    const { x = 0, y = 0 } = (await roomLink(section(phone, 'Favourites'), first).boundingBox()) ?? {};
    await devtools.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 60, y: y + 20 }] });
    await phone.getByRole('dialog', { name: 'all hands' }).waitFor();
    await devtools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
    await phone.getByRole('menuitemradio', { name: 'Projects' }).tap();
    await roomLink(section(desktop, 'Projects'), first).dragTo(section(desktop, 'Rooms'));
    await roomLink(section(desktop, 'Rooms'), first).waitFor();
    await roomLink(desktop, last).click({ button: 'right', position: { x: 40, y: 10 } });
    const [menu, row] = [await desktop.getByRole('dialog').boundingBox(), await roomLink(desktop, last).boundingBox()];
    assert.ok(menu && row && Math.hypot(menu.x - row.x - 40, menu.y - row.y - 10) < 2, 'the menu opens at the pointer');
    await desktop.getByRole('menuitem', { name: 'Mark as read' }).click();
    await section(phone, 'Unread').waitFor({ state: 'detached' });

    await button(phone, 'Edit “Projects”').tap();
    await phone.getByRole('textbox', { name: 'Name' }).fill('Work');
    await button(phone, 'Save').tap();
    await button(desktop, 'Organise sidebar').click();
    await button(desktop.getByRole('dialog'), 'Edit “Work”').click();
    await button(desktop, 'Delete section').click();
    await section(phone, 'Work').waitFor({ state: 'detached' });
    await button(phone, 'Rooms').tap();
    await section(phone, 'Rooms').getByRole('link', { name: 'project 25' }).waitFor();
    await Promise.all([desktop, phone].map(page => page.context().close()));
  });
}
