// User input: links, input methods, the clipboard, multiple tabs, and pressing Enter before a response has arrived.
//
// Promise web-works-everywhere: A link opens its message in a room of any length, and the skipped messages stay unread.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { composer, type People, sendMessage, throttleCpu, waitForMessage, waitUntilInView } from './people.ts';

export function input(world: () => { cluster: Cluster; people: People }): void {
  test('a link opens its message in a long room, and skipped messages stay unread', async () => {
    const { cluster, people } = world();
    const [room, other] = [
      await cluster.createRoom('long way', ['bob', 'lea']),
      await cluster.createRoom('rest', ['lea']),
    ];
    await cluster.sendMany('bob', room, 'step', 400);
    const lea = await people.openAs('lea', { path: `/rooms/${room}/350`, prepare: throttleCpu });
    const target = lea.locator('.message[data-seq="350"]');
    await waitUntilInView(target);
    // Waits for older messages to load above the target, and for the delayed read mark.
    await lea.waitForTimeout(700);
    await waitUntilInView(target);
    assert.equal(await cluster.unreadCount('lea', room), 400);

    // Returning to the room resumes at the read mark, not at the link's target.
    await lea.locator(`.room-link[href="/rooms/${other}"]`).click();
    await lea.getByRole('heading', { name: 'rest' }).waitFor();
    await lea.locator(`.room-link[href="/rooms/${room}"]`).click();
    await waitUntilInView(lea.locator('.message[data-seq="5"]'));
    assert.ok((await cluster.unreadCount('lea', room)) > 350);

    await lea.getByRole('button', { name: 'Jump to latest' }).click();
    await lea.locator('.room-link[aria-current]:not(.unread)').waitFor();
    assert.equal(await cluster.unreadCount('lea', room), 0);
    await lea.context().close();
  });

  test('IME composition does not send the message, and Hebrew is right-to-left', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('scripts', ['alice', 'bob']);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await composer(alice).click();
    const devtools = await alice.context().newCDPSession(alice);
    const compose = async (typed: string, word: string): Promise<void> => {
      const end = typed.length;
      await devtools.send('Input.imeSetComposition', { text: typed, selectionStart: end, selectionEnd: end });
      await devtools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 });
      await devtools.send('Input.insertText', { text: word });
    };
    await compose('にほん', '日本');
    // Safari reports the Enter key that ends a composition after the composition has ended.
    await composer(alice).dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
    await compose('huiyi', '会议');
    await alice.keyboard.press('Enter');
    await waitForMessage(alice, '日本会议');

    await composer(alice).fill('האם נפגשים מחר?');
    assert.ok(await composer(alice).evaluate(field => field.matches(':dir(rtl)')));
    await alice.keyboard.press('Enter');
    const question = alice.locator('.message[data-seq] p', { hasText: 'נפגשים' });
    const [first = 0, last = 0, middle = 0] = await question.evaluate(paragraph => {
      const [text, range] = [paragraph.firstChild as Text, new Range()];
      const leftOf = (at: number): number => {
        range.setStart(text, at);
        range.setEnd(text, at + 1);
        return range.getBoundingClientRect().left;
      };
      const { left, width } = paragraph.getBoundingClientRect();
      return [leftOf(0), leftOf(text.length - 1), left + width / 2];
    });
    assert.ok(middle < last && last < first, 'the text starts at the right edge, and ends with its question mark');
    const texts = (await cluster.history('bob', room)).flatMap(({ text }) => text ?? []);
    assert.deepEqual(texts, ['日本会议', 'האם נפגשים מחר?']);
    await cluster.send('bob', room, '- قهوة\n- شاي\n\n> مرحبا');
    for (const block of ['ul', 'blockquote']) await alice.locator(`.message ${block}:dir(rtl)`).waitFor();
    await alice.context().close();
  });

  test('pasting keeps links and table cells, and formatting can be undone', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('clipboard', ['alice', 'bob']);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await alice.getByRole('button', { name: 'Formatting' }).waitFor();
    await composer(alice).evaluate(field => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'Boston\t\t800\r\nDenver\t\t\r\n');
      clipboardData.setData('text/html', '<td><a href="https://example.com/b">Boston</a><td><td>800<tr><td>Denver');
      field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await composer(alice).press('Enter');
    await alice.locator('.message[data-seq] td a[href="https://example.com/b"]').waitFor();
    assert.deepEqual(await alice.getByRole('cell').allInnerTexts(), ['Boston', '', '800', 'Denver', '', '']);

    await composer(alice).pressSequentially('now');
    for (const key of ['Control+a', 'Control+b']) await composer(alice).press(key);
    assert.equal(await composer(alice).inputValue(), '**now**');
    await composer(alice).press('Control+z');
    assert.equal(await composer(alice).inputValue(), 'now');
    await alice.context().close();
  });

  test('the invite field clears stale suggestions as soon as the text changes', async () => {
    const { cluster, people } = world();
    for (const [person, title] of Object.entries({ 'uma.1': 'Buyer', 'uma.2': 'Welder' }))
      await cluster.call(person, 'PersonService/SetProfile', { name: 'Uma Roy', title });
    const room = await cluster.createRoom('guests', ['alice']);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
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
    const [room, other] = [
      await cluster.createRoom('tabs', ['alice', 'bob']),
      await cluster.createRoom('aside', ['alice']),
    ];
    const first = await people.openAs('alice', { path: `/rooms/${room}` });
    await sendMessage(first, 'offer');
    await waitForMessage(first, 'offer');
    await composer(first).press('ArrowUp');
    await composer(first).pressSequentially(' with an addition');
    await first.locator(`.room-link[href="/rooms/${other}"]`).click();
    await first.getByRole('heading', { name: 'aside' }).waitFor();
    await first.locator(`.room-link[href="/rooms/${room}"]`).click();
    await first.getByText('Editing').waitFor();
    assert.equal(await composer(first).inputValue(), 'offer with an addition');
    await composer(first).press('Enter');
    await waitForMessage(first, 'offer with an addition');

    const token = cluster.token('alice');
    const second = await first.context().newPage();
    await second.addInitScript(token => sessionStorage.setItem('hansard.token', token), token);
    await second.goto(`/rooms/${room}`);
    await waitForMessage(second, 'offer with an addition');
    await composer(first).pressSequentially('order 40 chairs');
    await second.waitForFunction(() => document.querySelector('textarea')?.value === 'order 40 chairs');
    await composer(first).press('Enter');
    await waitForMessage(second, 'order 40 chairs');
    assert.equal(await composer(second).inputValue(), '');
    await first.context().close();
  });

  test('a mention goes to the selected user, not to a namesake', async () => {
    const { cluster, people } = world();
    const namesakes = ['ann.1', 'ann.2'];
    for (const [index, person] of namesakes.entries())
      await cluster.call(person, 'PersonService/SetProfile', { name: 'Ann Smith', title: ['Sales', 'Legal'][index] });
    const room = await cluster.createRoom('twins', ['alice', ...namesakes]);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await composer(alice).pressSequentially('İyi günler @ann');
    await alice.getByRole('option', { name: 'Ann Smith Legal' }).click();
    await composer(alice).press('Enter');
    await waitForMessage(alice, 'İyi günler @Ann Smith');
    assert.deepEqual((await cluster.history('alice', room)).at(-1)?.mentions, [await cluster.personId('ann.2')]);
    await alice.context().close();
  });
}
