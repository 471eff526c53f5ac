// Promise web-loses-nothing: The web client stores a message in the browser before sending it. Messages arrive once and
// in order, despite reloads and crashes of routers and nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import {
  composer,
  messageTexts,
  type People,
  readStore,
  sendMessage,
  waitForMessage,
  waitUntilInView,
} from './people.ts';

export function messaging(world: () => { cluster: Cluster; people: People }): void {
  test('users in two offices see each other’s messages, edits, reactions and deletions', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('talk', ['alice', 'bob']);
    const path = `/rooms/${room}`;
    const [alice, bob] = await Promise.all([
      people.openAs('alice', { path }),
      people.openAs('bob', { path, router: 1 }),
    ]);

    await sendMessage(alice, 'Good morning, *Denver*');
    await waitForMessage(bob, 'Good morning, Denver');
    await composer(bob).pressSequentially('Hi');
    await alice.getByText('bob is typing').waitFor();
    await composer(bob).press('Enter');
    await waitForMessage(alice, 'Hi');
    await waitForMessage(bob, 'Hi');

    await composer(bob).press('ArrowUp');
    await composer(bob).fill('Hi Boston');
    await composer(bob).press('Enter');
    await waitForMessage(alice, 'Hi Boston');
    await alice.getByRole('button', { name: 'edited' }).click();
    await alice.locator('.versions li').nth(1).getByText('Hi', { exact: true }).waitFor();

    await alice.locator('.message', { hasText: 'Hi Boston' }).hover();
    await alice.getByRole('button', { name: 'React with 👍' }).click();
    await bob.getByRole('button', { name: '👍 1' }).waitFor();

    await bob.locator('.message', { hasText: 'Hi Boston' }).hover();
    await bob.getByRole('button', { name: 'More' }).click();
    await bob.getByRole('menuitem', { name: 'Delete' }).click();
    await bob.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await alice.getByText('This message was deleted').waitFor();
    await Promise.all([alice.context().close(), bob.context().close()]);
  });

  test('a room that a user was added to is marked as new until opened', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('surprise', ['alice', 'bob'], { visibility: 'VISIBILITY_PRIVATE' });
    const bob = await people.openAs('bob');
    const link = bob.locator(`.room-link[href="/rooms/${room}"]`);
    await link.getByText('New', { exact: true }).waitFor();
    await link.click();
    await bob.locator('.room-link[aria-current]:not(.unread)').waitFor();
    await bob.context().close();
  });

  test('a room link from another office’s router opens in the same tab', async () => {
    const { cluster, people } = world();
    const [room, other] = [
      await cluster.createRoom('offices', ['bob', 'alice']),
      await cluster.createRoom('plans', ['bob']),
    ];
    await cluster.send('bob', room, `See ${cluster.routerUrl(1)}/rooms/${other}`);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await alice.locator('.message .text a').click();
    await alice.getByRole('heading', { name: 'plans' }).waitFor();
    assert.equal(alice.context().pages().length, 1);
    await alice.context().close();
  });

  test('rapidly sent messages arrive once and in order across a reload', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.createRoom('quick', ['alice', 'bob'])}`;
    const [alice, bob] = await Promise.all([
      people.openAs('alice', { path }),
      people.openAs('bob', { path, router: 1 }),
    ]);
    const expected = Array.from({ length: 30 }, (_, index) => `line ${index}`);
    for (const text of expected) await sendMessage(alice, text);
    // An IndexedDB read waits for all earlier writes, which a reload would abort.
    await readStore(alice, 'unsent');
    await composer(alice).pressSequentially('half a thought');
    // Reloads while messages are still being sent.
    await alice.reload();
    await waitForMessage(bob, 'line 29');
    await waitForMessage(alice, 'line 29');
    assert.deepEqual(await messageTexts(bob, 'line'), expected);
    assert.deepEqual(await messageTexts(alice, 'line'), expected);
    assert.equal(await composer(alice).inputValue(), 'half a thought');
    await Promise.all([alice.context().close(), bob.context().close()]);
  });

  test('a room opens at the read mark, and does not jump while history loads', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('long', ['alice', 'bob']);
    const sendRange = async (from: number, to: number): Promise<void> => {
      for (let index = from; index < to; index++) await cluster.send('bob', room, `item ${index}`);
    };
    await sendRange(0, 150);
    const alice = await people.openAs('alice', { path: `/rooms/${room}` });
    await alice.getByRole('button', { name: 'Jump to latest' }).click();
    await waitForMessage(alice, 'item 149');
    await alice.locator('.room-link[aria-current]:not(.unread)').waitFor();
    await alice.goto('/browse');
    await sendRange(150, 250);
    await alice.getByRole('link', { name: /long/ }).first().click();
    await alice.locator('.new-line').waitFor();
    await waitUntilInView(alice.getByText('item 150', { exact: true }));
    // A few rows are rendered in each frame, until the screen is full.
    await alice.getByText('item 175', { exact: true }).waitFor();

    const jumps = await alice.evaluate(async () => {
      const scroller = document.querySelector('.scroller') as HTMLElement;
      const nextPaint = (): Promise<unknown> =>
        new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
      const problems: string[] = [];
      const STEP = 120;
      for (let step = 0; step < 60 && scroller.scrollTop > STEP; step++) {
        const { left, top, height } = scroller.getBoundingClientRect();
        const row = document.elementFromPoint(left + 80, top + height / 3)?.closest<HTMLElement>('.row');
        if (!row) problems.push(`nothing to see at step ${step}`);
        const before = row?.getBoundingClientRect().top ?? 0;
        scroller.scrollTop -= STEP;
        await nextPaint();
        const moved = (row?.getBoundingClientRect().top ?? 0) - before;
        // The start of the room was closer than the estimated row heights suggested.
        if (scroller.scrollTop === 0 && moved >= 0 && moved < STEP) break;
        // If history is inserted at the same moment, the scroll step may be lost, and nothing moves.
        if (row?.isConnected && moved !== 0 && Math.abs(moved - STEP) > 2) problems.push(`${moved} px at step ${step}`);
      }
      return problems;
    });
    assert.deepEqual(jumps, []);
    await alice.context().close();
  });
}
