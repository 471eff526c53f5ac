// User input: links, input methods, the clipboard, multiple tabs, and pressing Enter before a response has arrived.
//
// Promise web-works-everywhere: A link opens its message in a room of any length, and the skipped messages stay unread.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { field, hears, type People, sees, slowDown, write } from './people.ts';

export function hands(world: () => { cluster: Cluster; people: People }): void {
  test('a link opens its message in a long room, and skipped messages stay unread', async () => {
    const { cluster, people } = world();
    const [room, other] = [await cluster.room('long way', ['bob', 'lea']), await cluster.room('rest', ['lea'])];
    await cluster.fill('bob', room, 'step', 400);
    const lea = await people.sit('lea', { path: `/rooms/${room}/350`, prepare: slowDown });
    const wanted = lea.locator('.message[data-seq="350"]');
    await sees(wanted);
    // Waits for older messages to load above the target, and for the delayed read mark.
    await lea.waitForTimeout(700);
    await sees(wanted);
    assert.equal(await cluster.unread('lea', room), 400);

    // Returning to the room resumes at the read mark, not at the link's target.
    await lea.locator(`.room-link[href="/rooms/${other}"]`).click();
    await lea.getByRole('heading', { name: 'rest' }).waitFor();
    await lea.locator(`.room-link[href="/rooms/${room}"]`).click();
    await sees(lea.locator('.message[data-seq="5"]'));
    assert.ok((await cluster.unread('lea', room)) > 350);

    await lea.getByRole('button', { name: 'Jump to latest' }).click();
    await lea.locator('.room-link[aria-current]:not(.unread)').waitFor();
    assert.equal(await cluster.unread('lea', room), 0);
    await lea.context().close();
  });

  test('IME composition does not send the message, and Hebrew is right-to-left', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('scripts', ['alice', 'bob']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await field(alice).click();
    const devtools = await alice.context().newCDPSession(alice);
    const compose = async (typed: string, word: string): Promise<void> => {
      const end = typed.length;
      await devtools.send('Input.imeSetComposition', { text: typed, selectionStart: end, selectionEnd: end });
      await devtools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 });
      await devtools.send('Input.insertText', { text: word });
    };
    await compose('にほん', '日本');
    // Safari reports the Enter key that ends a composition after the composition has ended.
    await field(alice).dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
    await compose('huiyi', '会议');
    await alice.keyboard.press('Enter');
    await hears(alice, '日本会议');

    await field(alice).fill('האם נפגשים מחר?');
    assert.ok(await field(alice).evaluate(field => field.matches(':dir(rtl)')));
    await alice.keyboard.press('Enter');
    await alice.locator('.message[data-seq] p:dir(rtl)', { hasText: 'נפגשים' }).waitFor();
    const said = (await cluster.history('bob', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(said, ['日本会议', 'האם נפגשים מחר?']);
    await alice.context().close();
  });

  test('pasting keeps links and table cells, and formatting can be undone', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('clipboard', ['alice', 'bob']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await alice.getByRole('button', { name: 'Formatting' }).waitFor();
    await field(alice).evaluate(field => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'Boston\t\t800\r\nDenver\t\t\r\n');
      clipboardData.setData('text/html', '<td><a href="https://example.com/b">Boston</a><td><td>800<tr><td>Denver');
      field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await field(alice).press('Enter');
    await alice.locator('.message[data-seq] td a[href="https://example.com/b"]').waitFor();
    assert.deepEqual(await alice.getByRole('cell').allInnerTexts(), ['Boston', '', '800', 'Denver', '', '']);

    await field(alice).pressSequentially('now');
    for (const key of ['Control+a', 'Control+b']) await field(alice).press(key);
    assert.equal(await field(alice).inputValue(), '**now**');
    await field(alice).press('Control+z');
    assert.equal(await field(alice).inputValue(), 'now');
    await alice.context().close();
  });

  test('the invite field clears stale suggestions as soon as the text changes', async () => {
    const { cluster, people } = world();
    for (const [person, title] of Object.entries({ 'uma.1': 'Buyer', 'uma.2': 'Welder' }))
      await cluster.call(person, 'PersonService/SetProfile', { name: 'Uma Roy', title });
    const room = await cluster.room('guests', ['alice']);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await alice.getByRole('button', { name: 'Invite people' }).click();
    await alice.locator('[role=combobox]:focus').waitFor();
    await alice.keyboard.type('uma');
    await alice.getByRole('option', { name: 'Uma Roy Welder' }).click();
    await alice.getByRole('heading', { name: '2 members' }).waitFor();

    await alice.locator('[role=combobox]:focus').fill('uma');
    await alice.getByRole('option', { name: 'Uma Roy Buyer' }).waitFor();
    await alice.getByRole('option', { name: 'Uma Roy Welder' }).waitFor({ state: 'detached' });
    const offered = await alice.getByRole('combobox', { name: 'Find' }).evaluate(async (field: HTMLInputElement) => {
      // No user has this name. A matching user would correctly be offered from the cached list of all users.
      field.value = 'xavier';
      field.dispatchEvent(new InputEvent('input', { bubbles: true }));
      // After one microtask the page has rendered, but no response can have arrived.
      await Promise.resolve();
      return document.querySelector('[role=listbox]')?.textContent;
    });
    assert.equal(offered, '');
    await alice.context().close();
  });

  test('drafts survive room switches and are synced across tabs', async () => {
    const { cluster, people } = world();
    const [room, other] = [await cluster.room('tabs', ['alice', 'bob']), await cluster.room('aside', ['alice'])];
    const first = await people.sit('alice', { path: `/rooms/${room}` });
    await write(first, 'offer');
    await hears(first, 'offer');
    await field(first).press('ArrowUp');
    await field(first).pressSequentially(' with an addition');
    await first.locator(`.room-link[href="/rooms/${other}"]`).click();
    await first.getByRole('heading', { name: 'aside' }).waitFor();
    await first.locator(`.room-link[href="/rooms/${room}"]`).click();
    await first.getByText('Editing').waitFor();
    assert.equal(await field(first).inputValue(), 'offer with an addition');
    await field(first).press('Enter');
    await hears(first, 'offer with an addition');

    const token = cluster.token('alice');
    const second = await first.context().newPage();
    await second.addInitScript(token => sessionStorage.setItem('hansard.token', token), token);
    await second.goto(`/rooms/${room}`);
    await hears(second, 'offer with an addition');
    await field(first).pressSequentially('order 40 chairs');
    await second.waitForFunction(() => document.querySelector('textarea')?.value === 'order 40 chairs');
    await field(first).press('Enter');
    await hears(second, 'order 40 chairs');
    assert.equal(await field(second).inputValue(), '');
    await first.context().close();
  });

  test('a mention goes to the selected user, not to a namesake', async () => {
    const { cluster, people } = world();
    const twins = ['ann.1', 'ann.2'];
    for (const [at, person] of twins.entries())
      await cluster.call(person, 'PersonService/SetProfile', { name: 'Ann Smith', title: ['Sales', 'Legal'][at] });
    const room = await cluster.room('twins', ['alice', ...twins]);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await field(alice).pressSequentially('İyi günler @ann');
    await alice.getByRole('option', { name: 'Ann Smith Legal' }).click();
    await field(alice).press('Enter');
    await hears(alice, 'İyi günler @Ann Smith');
    assert.deepEqual((await cluster.history('alice', room)).at(-1)?.mentions, [await cluster.person('ann.2')]);
    await alice.context().close();
  });
}
