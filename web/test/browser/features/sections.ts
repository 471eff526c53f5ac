import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../cluster.ts';
import { type People, PHONE } from '../people.ts';
import { button, linkTo, section } from '../sidebar.ts';

const KINDS = ['customer', 'event', 'help', 'office', 'project', 'release', 'site', 'team'];
const OF_EACH = 25;

export function sections(world: () => { cluster: Cluster; people: People }): void {
  test('sidebar sections with 200 rooms stay in sync across devices', async () => {
    const { cluster, people } = world();
    const make = (name: string, ...others: string[]) =>
      cluster.room(name, ['selma', ...others], { visibility: 'VISIBILITY_PRIVATE' });
    const [first, last] = [await make('all hands'), await make('yard', 'sven')];
    for (const kind of KINDS) await Promise.all(Array.from({ length: OF_EACH }, (_, at) => make(`${kind} ${at + 1}`)));
    const [desk, phone] = await Promise.all([
      people.sit('selma', { path: `/rooms/${first}` }),
      people.sit('selma', { ...PHONE, router: 1 }),
    ]);
    await cluster.call('sven', 'MessageService/SendMessage', {
      room: last,
      text: 'Look',
      mentions: [await cluster.person('selma')],
    });
    const more = button(phone, '1 more unread, 1 for you');
    const [sign, list] = [await more.boundingBox(), await phone.locator('.room-lists nav').boundingBox()];
    assert.ok(sign && list && sign.y >= list.y + list.height, 'the unread indicator covers no room');
    await more.tap();
    await phone.locator('.out-of-sight').waitFor({ state: 'detached' });

    await button(desk, 'Organise sidebar').click();
    await desk.getByLabel('Unread first').check();
    await button(desk, 'New section').click();
    await desk.getByRole('textbox', { name: 'Name' }).fill('Projects');
    await desk.getByRole('searchbox').fill('project');
    await button(desk, `Select all ${OF_EACH}`).click();
    await button(desk, 'Save').click();
    await linkTo(section(phone, 'Unread'), last).waitFor();
    await section(phone, 'Projects').waitFor();
    assert.equal(await section(phone, 'Projects').getByRole('link').count(), OF_EACH);

    // Each of these changes is made before the previous change has been saved to the account.
    await desk.evaluate(() => {
      for (const fold of document.querySelectorAll<HTMLElement>('.fold')) fold.click();
    });
    await phone.locator('.fold[aria-expanded=false]').nth(2).waitFor();
    await linkTo(desk, first).press('ArrowRight');
    await desk.locator('[role=menuitemradio]:focus').press('Home');
    await desk.keyboard.press('Enter');
    await section(desk, 'Favourites').locator('a:focus').waitFor();

    const finger = await phone.context().newCDPSession(phone);
    const { x = 0, y = 0 } = (await linkTo(section(phone, 'Favourites'), first).boundingBox()) ?? {};
    await finger.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 60, y: y + 20 }] });
    await phone.getByRole('dialog', { name: 'all hands' }).waitFor();
    await finger.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
    await phone.getByRole('menuitemradio', { name: 'Projects' }).tap();
    await linkTo(section(desk, 'Projects'), first).dragTo(section(desk, 'Rooms'));
    await linkTo(section(desk, 'Rooms'), first).waitFor();
    await linkTo(desk, last).click({ button: 'right', position: { x: 40, y: 10 } });
    const [menu, row] = [await desk.getByRole('dialog').boundingBox(), await linkTo(desk, last).boundingBox()];
    assert.ok(menu && row && Math.hypot(menu.x - row.x - 40, menu.y - row.y - 10) < 2, 'the menu opens at the pointer');
    await desk.getByRole('menuitem', { name: 'Mark as read' }).click();
    await section(phone, 'Unread').waitFor({ state: 'detached' });

    await button(phone, 'Edit “Projects”').tap();
    await phone.getByRole('textbox', { name: 'Name' }).fill('Work');
    await button(phone, 'Save').tap();
    await button(desk, 'Organise sidebar').click();
    await button(desk.getByRole('dialog'), 'Edit “Work”').click();
    await button(desk, 'Delete section').click();
    await section(phone, 'Work').waitFor({ state: 'detached' });
    await button(phone, 'Rooms').tap();
    await section(phone, 'Rooms').getByRole('link', { name: 'project 25' }).waitFor();
    await Promise.all([desk, phone].map(page => page.context().close()));
  });
}
