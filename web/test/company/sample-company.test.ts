// Tests the client in a company with hundreds of users and rooms. COMPANY is a data directory created by
// tests/company/make.py.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { Cluster } from '../browser/cluster.ts';
import { composer, People, PHONE } from '../browser/people.ts';
import { longestTask } from '../browser/tasks.ts';

interface Company {
  busiest: { room: string };
  rooms: Record<string, { id: string; members: string[] }>;
  special: Record<string, { room: string; seq: number }>;
}

/** The promised maximum task duration, on a processor that is `SLOWDOWN` times slower than this machine's. */
const MAX_TASK_MS = 50;
const SLOWDOWN = 4;
/** A busy machine inflates even CPU time, because of shared caches. */
const ALLOWED_MS = process.env.TIMES_COUNT ? MAX_TASK_MS : MAX_TASK_MS * SLOWDOWN;
const RUNS = 5;

const data = process.env.COMPANY ?? '';
const company = JSON.parse(readFileSync(join(data, 'company.json'), 'utf8')) as Company;
const pathOf = (room: string): string => `/rooms/${company.rooms[room]?.id}`;

describe('in a sample company', () => {
  let cluster: Cluster;
  let people: People;
  before(async () => {
    cluster = await Cluster.start(data);
    people = await People.start(cluster);
  });
  after(async () => {
    await people?.browser.close();
    await cluster?.stop();
  });

  test('no kind of message overflows a phone’s screen', async () => {
    const kinds = ['code', 'table', 'long word', 'long link', 'text in ar', 'several files', 'a file with a long name'];
    const alice = await people.openAs('alice', PHONE);
    for (const kind of kinds) {
      const { room = '', seq } = company.special[kind] ?? {};
      await alice.goto(`${pathOf(room)}/${seq}`);
      await alice.locator(`.message.sought[data-seq="${seq}"]:focus`).waitFor();
      const overflow = await alice.locator('.scroller').evaluate(list => list.scrollWidth - list.clientWidth);
      assert.equal(overflow, 0, kind);
    }
    await alice.context().close();
  });

  test('a long sidebar reveals the open room and unread rooms', async () => {
    const carol = await people.openAs('carol', {
      path: pathOf(company.busiest.room),
      viewport: { width: 1280, height: 500 },
    });
    const waitUntilInSidebar = (selector: string): Promise<unknown> =>
      carol.waitForFunction(selector => {
        const [link, list] = [selector, '.room-lists nav'].map(query =>
          document.querySelector(query)?.getBoundingClientRect(),
        );
        return link && list && link.top >= list.top && link.bottom <= list.bottom;
      }, selector);
    await waitUntilInSidebar('.room-link[aria-current]');
    await carol.locator('.out-of-sight.below').click();
    await carol.locator('.out-of-sight.above').waitFor();
    await carol.getByRole('button', { name: 'Add to favourites' }).click();
    await carol.getByRole('region', { name: 'Favourites' }).getByText(company.busiest.room, { exact: true }).waitFor();
    await carol.getByRole('button', { name: 'Add to favourites' }).click();
    await carol.keyboard.press('Control+k');
    await carol.getByRole('combobox').fill('Bangalore');
    await carol
      .getByRole('option', { name: /· Bangalore/ })
      .first()
      .waitFor();
    await carol.context().close();
  });

  test('typing, scrolling and switching rooms cause no long tasks on a slow processor', async t => {
    const alice = await people.openAs('alice', { path: pathOf(company.busiest.room) });
    await alice.locator('.message').last().waitFor();
    const rooms = Object.keys(company.rooms).filter(room => company.rooms[room]?.members.includes('alice'));
    const actions: Record<string, (run: number) => Promise<unknown>> = {
      typing: () => composer(alice).pressSequentially('a sentence that the user writes ', { delay: 30 }),
      scrolling: () => scroll(alice),
      'switching rooms': run => openRoom(alice, rooms[run * 3] ?? ''),
    };
    for (const [name, action] of Object.entries(actions)) {
      const longest: number[] = [];
      for (let run = 0; run < RUNS; run++) longest.push(SLOWDOWN * (await longestTask(alice, () => action(run))));
      const median = longest.sort((a, b) => a - b)[Math.floor(RUNS / 2)] ?? 0;
      t.diagnostic(`${name}: ${longest.map(Math.round).join(', ')} ms`);
      assert.ok(median < ALLOWED_MS, `${name}: ${median} ms`);
    }
    await alice.context().close();
  });

  test('no page reported an error', () => assert.deepEqual(people.errors, []));
});

/** Scrolls up by two screens with the mouse wheel. */
async function scroll(page: Page): Promise<void> {
  await page.mouse.move(700, 400);
  for (let notch = 0; notch < 12; notch++) {
    await page.mouse.wheel(0, -120);
    await page.waitForTimeout(40);
  }
}

/** Opens a room without using locators, whose polling would count as tasks of the page. */
async function openRoom(page: Page, room: string): Promise<void> {
  await page.evaluate(async path => {
    const pause = (): Promise<unknown> => new Promise(resolve => setTimeout(resolve, 100));
    // The click gets its own task, so that the time to receive and compile this script does not count.
    await pause();
    document.querySelector<HTMLElement>(`.room-link[href="${path}"]`)?.click();
    // Rows are rendered a few at a time.
    for (let [rows, before] = [0, 0]; !rows || rows !== before;) {
      await pause();
      [before, rows] = [rows, document.querySelectorAll('.row').length];
    }
  }, pathOf(room));
}
