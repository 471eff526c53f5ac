// Promise web-works-everywhere: With only the keyboard, a user can find a message, read it in its room, and return to
// the results.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Cluster } from './cluster.ts';
import { delayFrames, type People, waitForMessage } from './people.ts';

const focusedText = (page: Page): Promise<string> => page.evaluate(() => document.activeElement?.textContent ?? '');

export function search(world: () => { cluster: Cluster; people: People }): void {
  test('a keyboard user can open a search result and return to the list', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('findings', ['alice', 'bob', 'carol']);
    await cluster.send('bob', room, 'The heron stands in the *pond* again');
    for (let index = 0; index < 40; index++) await cluster.send('carol', room, `nothing ${index}`);
    const last = await cluster.send('carol', room, 'Two herons now: one heron, another heron');
    const isFound = async (): Promise<boolean> => {
      const body = { text: 'heron*', rooms: [room] };
      const { hits = [] } = await cluster.call<{ hits?: { event: { seq: string } }[] }>(
        'alice',
        'SearchService/SearchMessages',
        body,
      );
      return hits.some(({ event }) => Number(event.seq) === last);
    };
    while (!(await isFound()));

    const alice = await people.openAs('alice', { path: '/browse', prepare: delayFrames });
    await alice.getByRole('button', { name: /^Search or jump/ }).waitFor();
    await alice.keyboard.press('Control+k');
    await alice.locator('[role=combobox]:focus').waitFor();
    await alice.keyboard.type('heron*');
    await alice.getByRole('option', { name: 'Search messages for' }).waitFor();
    await alice.keyboard.press('Enter');
    const hits = alice.getByRole('list', { name: 'Search results' }).getByRole('link');
    await hits.nth(1).waitFor();
    assert.deepEqual(await hits.first().locator('mark').allInnerTexts(), ['herons', 'heron', 'heron']);

    await alice.getByRole('searchbox').focus();
    await alice.keyboard.press('ArrowDown');
    await alice.keyboard.press('ArrowDown');
    await alice.keyboard.press('Enter');
    await waitForMessage(alice, 'stands in the pond');
    await alice.locator('.message:focus', { hasText: 'stands in the pond' }).waitFor();
    await alice.getByRole('link', { name: 'Back to results' }).press('Enter');
    await hits.nth(1).waitFor();
    await alice.locator('.hits a:focus').waitFor();
    assert.match(await focusedText(alice), /The heron stands/);

    await alice.getByRole('button', { name: 'Mentions me' }).click();
    await alice.getByText('No results').waitFor();
    await alice.getByRole('button', { name: 'Mentions me' }).click();
    await alice.getByRole('button', { name: 'From', exact: true }).click();
    await alice.getByRole('combobox', { name: 'Find people' }).fill('bob');
    await alice.getByRole('option', { name: 'bob' }).click();
    await hits.nth(1).waitFor({ state: 'detached' });
    assert.match(await hits.first().innerText(), /bob/);
    await alice.context().close();
  });
}
