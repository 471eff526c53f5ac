// Promise web-loses-nothing: What is written in the web client is stored in the browser before it is sent, and arrives
// once and in order, over reloads, dead routers and dead nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { field, hears, kept, type People, sees, textsOf, write } from './people.ts';

export function talk(world: () => { cluster: Cluster; people: People }): void {
  test('two people in two offices talk, edit, react and delete', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('talk', ['alice', 'bob']);
    const path = `/rooms/${room}`;
    const [alice, bob] = await Promise.all([people.sit('alice', { path }), people.sit('bob', { path, router: 1 })]);

    await write(alice, 'Good morning, *Denver*');
    await hears(bob, 'Good morning, Denver');
    await field(bob).pressSequentially('Hi');
    await alice.getByText('bob is typing').waitFor();
    await field(bob).press('Enter');
    await hears(alice, 'Hi');
    await hears(bob, 'Hi');

    await field(bob).press('ArrowUp');
    await field(bob).fill('Hi Boston');
    await field(bob).press('Enter');
    await hears(alice, 'Hi Boston');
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

  test('a room into which others have put somebody is marked until they have looked at it', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('surprise', ['alice', 'bob'], { visibility: 'VISIBILITY_PRIVATE' });
    const bob = await people.sit('bob');
    const link = bob.locator(`.room-link[href="/rooms/${room}"]`);
    await link.getByText('New', { exact: true }).waitFor();
    await link.click();
    await bob.locator('.room-link[aria-current]:not(.unread)').waitFor();
    await bob.context().close();
  });

  test('a link that was copied in another office opens here, also to a room that one is not in', async () => {
    const { cluster, people } = world();
    const [room, other] = [await cluster.room('offices', ['bob', 'alice']), await cluster.room('plans', ['bob'])];
    await cluster.say('bob', room, `See ${cluster.router(1)}/rooms/${other}`);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await alice.locator('.message .text a').click();
    await alice.getByRole('heading', { name: 'plans' }).waitFor();
    assert.equal(alice.context().pages().length, 1);
    await alice.context().close();
  });

  test('what is written quickly arrives once and in order, and drafts survive a reload', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.room('quick', ['alice', 'bob'])}`;
    const [alice, bob] = await Promise.all([people.sit('alice', { path }), people.sit('bob', { path, router: 1 })]);
    const wanted = Array.from({ length: 30 }, (_, at) => `line ${at}`);
    for (const text of wanted) await write(alice, text);
    // A read waits for all writes before it, which a reload would give up.
    await kept(alice, 'unsent');
    await field(alice).pressSequentially('half a thought');
    // In the middle of sending.
    await alice.reload();
    await hears(bob, 'line 29');
    await hears(alice, 'line 29');
    assert.deepEqual(await textsOf(bob, 'line'), wanted);
    assert.deepEqual(await textsOf(alice, 'line'), wanted);
    assert.equal(await field(alice).inputValue(), 'half a thought');
    await Promise.all([alice.context().close(), bob.context().close()]);
  });

  test('a room opens where one stopped reading, and nothing jumps while history comes', async () => {
    const { cluster, people } = world();
    const room = await cluster.room('long', ['alice', 'bob']);
    const say = async (from: number, to: number): Promise<void> => {
      for (let at = from; at < to; at++) await cluster.say('bob', room, `news ${at}`);
    };
    await say(0, 150);
    const alice = await people.sit('alice', { path: `/rooms/${room}` });
    await alice.getByRole('button', { name: 'Jump to latest' }).click();
    await hears(alice, 'news 149');
    await alice.locator('.room-link[aria-current]:not(.unread)').waitFor();
    await alice.goto('/browse');
    await say(150, 250);
    await alice.getByRole('link', { name: /long/ }).first().click();
    await alice.locator('.new-line').waitFor();
    await sees(alice.getByText('news 150', { exact: true }));
    // Rows come a few in each frame, until the screen is full.
    await alice.getByText('news 175', { exact: true }).waitFor();

    const jumps = await alice.evaluate(async () => {
      const scroller = document.querySelector('.scroller') as HTMLElement;
      const drawn = (): Promise<unknown> => new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
      const found: string[] = [];
      const STEP = 120;
      for (let step = 0; step < 60 && scroller.scrollTop > STEP; step++) {
        const { left, top, height } = scroller.getBoundingClientRect();
        const row = document.elementFromPoint(left + 80, top + height / 3)?.closest<HTMLElement>('.row');
        if (!row) found.push(`nothing to see at step ${step}`);
        const before = row?.getBoundingClientRect().top ?? 0;
        scroller.scrollTop -= STEP;
        await drawn();
        const moved = (row?.getBoundingClientRect().top ?? 0) - before;
        // The room's beginning was nearer than the estimated heights of its rows had said.
        if (scroller.scrollTop === 0 && moved >= 0 && moved < STEP) break;
        // Where history is put in at that moment the step may be lost, and nothing moves.
        if (row?.isConnected && moved !== 0 && Math.abs(moved - STEP) > 2) found.push(`${moved} px at step ${step}`);
      }
      return found;
    });
    assert.deepEqual(jumps, []);
    await alice.context().close();
  });
}
