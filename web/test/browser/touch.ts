// Tests on a phone: taps, long presses, and an on-screen keyboard that covers half of the screen.
//
// Promise web-works-everywhere: Users can react and reply by touch, use only the keyboard from sign-in onwards, and
// type with input methods.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';
import { composer, type People, PHONE, waitForMessage, waitUntilInView } from './people.ts';

/** The viewport that remains above the on-screen keyboard. */
const ABOVE_KEYBOARD = { width: 390, height: 420 };

/** Touches `target` until `result` appears. */
async function longPress(target: Locator, result: Locator): Promise<void> {
  const page = target.page();
  const { x = 0, y = 0, height = 0 } = (await target.boundingBox()) ?? {};
  const devtools = await page.context().newCDPSession(page);
  const touchPoints = [{ x: x + 12, y: y + height / 2 }];
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints });
  await result.waitFor();
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
}

export async function tapMenuItem(page: Page, row: Locator, item: string): Promise<void> {
  await row.locator('.text').tap();
  await page.getByRole('button', { name: 'More', exact: true }).tap();
  await page.getByRole('menuitem', { name: item }).tap();
}

export function touch(world: () => { cluster: Cluster; people: People }): void {
  test('reactions work by touch, and sent messages stay visible above the keyboard', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('fingers', ['alice', 'bob']);
    await cluster.sendMany('bob', room, 'cake', 30);
    await cluster.call('alice', 'MessageService/MarkRead', { room, seq: '32' });
    const alice = await people.openAs('alice', { path: `/rooms/${room}`, ...PHONE });
    const row = alice.locator('.message[data-seq="32"]');
    for (let tap = 0; tap < 3; tap++) await row.locator('.text').tap();
    await alice.getByRole('button', { name: 'React with 👍' }).tap();
    await waitUntilInView(alice.getByRole('button', { name: '👍 1' }));
    await longPress(alice.getByRole('button', { name: '👍 1' }), alice.getByRole('dialog').getByText('alice'));
    await alice.getByRole('button', { name: 'Close' }).tap();
    const above = alice.locator('.message[data-seq="25"]');
    await longPress(above.locator('.text'), above.getByRole('toolbar'));

    assert.equal(
      (await cluster.history('bob', room)).at(-1)?.kind,
      'reaction',
      'a long press does not remove the reaction',
    );

    await composer(alice).tap();
    await alice.getByRole('toolbar').waitFor({ state: 'detached' });
    await alice.setViewportSize(ABOVE_KEYBOARD);
    await waitUntilInView(row);
    for (const text of ['one', 'two', 'three']) {
      await alice.keyboard.insertText(text);
      await alice.getByRole('button', { name: 'Send' }).tap();
      await waitUntilInView(alice.locator('.message[data-seq]', { hasText: text }));
    }
    // On a phone, Enter starts a new line, and the latest message stays visible.
    await alice.keyboard.type('a\nb\nc\nd');
    assert.equal(await composer(alice).inputValue(), 'a\nb\nc\nd');
    await waitUntilInView(alice.locator('.message[data-seq]', { hasText: 'three' }));
    await alice.context().close();
  });

  test('replying, editing and pinning work by touch, and covered messages stay unread', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('thumbs', ['alice', 'bob']);
    await cluster.send('bob', room, 'Who drives?');
    const alice = await people.openAs('alice', { path: `/rooms/${room}`, ...PHONE });
    const question = alice.locator('.room-main .message', { hasText: 'Who drives?' }).first();
    await tapMenuItem(alice, question, 'Pin');
    await alice.getByText('pinned a message').waitFor();
    await cluster.waitUntilRead('alice', room);
    await question.locator('.text').tap();
    await alice.getByRole('button', { name: 'Reply in thread' }).tap();
    const reply = alice.getByRole('textbox', { name: 'Reply' });
    await reply.fill('I do');
    await alice.getByRole('button', { name: 'Send' }).tap();
    await tapMenuItem(alice, alice.locator('.thread .message[data-seq]', { hasText: 'I do' }), 'Edit');
    await alice.locator('.thread').getByText('Editing').waitFor();
    await reply.fill('I do, at nine');
    await alice.getByRole('button', { name: 'Send' }).tap();
    await waitForMessage(alice, 'at nine');

    await cluster.send('bob', room, 'unseen');
    await alice.locator('.room-main .message', { hasText: 'unseen' }).waitFor({ state: 'attached' });
    // Waits for the delayed read mark.
    await alice.waitForTimeout(700);
    assert.equal(await cluster.unreadCount('alice', room), 1);
    await alice.getByRole('button', { name: 'Close' }).tap();
    await alice.locator('.room-link[aria-current]:not(.unread)').waitFor({ state: 'attached' });

    // Tapping a pin opens its message and closes the panel, also the second time.
    for (let attempt = 0; attempt < 2; attempt++) {
      await alice.getByRole('button', { name: 'Pinned messages' }).tap();
      await alice.locator('.excerpts .text').tap();
      await alice.locator('.panel').waitFor({ state: 'detached' });
      await waitUntilInView(alice.locator('.message.sought'));
    }

    // Back closes the panel, and stays in the room.
    await alice.getByRole('button', { name: 'Pinned messages' }).tap();
    await alice.locator('.panel').waitFor();
    await alice.goBack();
    await alice.locator('.panel').waitFor({ state: 'detached' });
    await waitUntilInView(question);
    await alice.context().close();
  });
}
