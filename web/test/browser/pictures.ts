// Compares screenshots of the main views with baselines. After an intended change, run:
// PICTURES=write web/run.sh test browser
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import pixelmatch from 'pixelmatch';
import type { Page } from 'playwright-core';
import { PNG } from 'pngjs';
import type { Cluster } from './cluster.ts';
import { hears, type People, PHONE, type Seat } from './people.ts';
import { type Scene, scene, settle } from './scene.ts';

const KEPT = 'test/pictures';
/** The baseline that the README also shows. */
const README = '../docs/client.png';
const FOUND = 'node_modules/.tests/pictures';
/** The fraction of pixels that may differ. Other Chromium releases render edges differently, but keep the layout. */
const SHARE = 0.004;

const LOOKS: Record<string, Seat> = {
  light: {},
  dark: { colorScheme: 'dark' },
  phone: PHONE,
};

type State = (page: Page, scene: Scene) => Promise<void>;

/** Waits for the whole conversation. Rows are rendered a few at a time, newest first. */
async function showsTalk(page: Page): Promise<void> {
  await hears(page, '👏');
  await hears(page, 'Good morning!');
  // The composer's buttons are in a lazily loaded chunk.
  await page.locator('.send-options').waitFor({ state: 'attached' });
}

/** The views to capture, each with its variants and the steps that precede the screenshot. */
const STATES: Record<string, { looks: string[]; path: (scene: Scene) => string; act: State; person?: string }> = {
  room: {
    looks: ['light', 'dark', 'phone'],
    path: ({ room }) => `/rooms/${room}`,
    act: showsTalk,
  },
  details: {
    looks: ['light', 'phone'],
    path: ({ room }) => `/rooms/${room}`,
    act: async page => {
      await showsTalk(page);
      await page.getByRole('button', { name: '5 members' }).click();
      await page.locator('.people li').nth(4).waitFor();
    },
  },
  palette: {
    looks: ['dark'],
    path: ({ room }) => `/rooms/${room}`,
    act: async page => {
      await showsTalk(page);
      await page.keyboard.press('Control+k');
      await page.keyboard.type('de');
      // Users appear last, because they are searched on the server.
      await page.getByRole('option', { name: 'Tom Okafor' }).waitFor();
    },
  },
  rooms: { looks: ['phone'], path: () => '/', act: page => page.getByText('site visits').waitFor() },
  settings: {
    looks: ['light', 'phone'],
    path: () => '/settings',
    act: async page => {
      // The profile and the rooms load from the server after the rest of the page.
      await page.getByLabel('Time zone').waitFor();
      await page.getByRole('button', { name: 'Choose image' }).waitFor();
      await page.getByText('using an access token').waitFor();
      await page.getByText('site visits').waitFor({ state: 'attached' });
    },
  },
  'sign-in': { looks: ['dark'], path: () => '/', act: page => page.getByText('Continue as bob').waitFor(), person: '' },
  cluster: {
    looks: ['dark', 'phone'],
    path: () => '/cluster',
    act: async page => {
      await page.getByRole('button', { name: 'Show activity' }).waitFor();
      await page.getByText('Cluster is healthy').waitFor();
    },
    person: 'alice',
  },
};

export function pictures(world: () => { cluster: Cluster; people: People }): void {
  test('screenshots of the main views match their baselines', async () => {
    const { cluster, people } = world();
    const set = await scene(cluster);
    const other: string[] = [];
    for (const [name, { looks, path, act, person = 'maya' }] of Object.entries(STATES)) {
      for (const look of looks) {
        const page = await people.sit(person, { path: path(set), ...LOOKS[look] });
        await act(page, set);
        // User names load shortly after their ids.
        await page.waitForFunction(() => [...document.querySelectorAll('.avatar')].every(one => one.textContent));
        // Waits until the open room is marked as read.
        await page.locator('.room-link[aria-current].unread').waitFor({ state: 'detached' });
        await settle(page);
        const picture = await page.screenshot({ animations: 'disabled', caret: 'hide' });
        const kept = name === 'room' && look === 'light' ? README : join(KEPT, `${name}-${look}.png`);
        if (!isSame(kept, picture)) other.push(kept);
        await page.context().close();
      }
    }
    assert.deepEqual(other, [], `the actual screenshots are in web/${FOUND}`);
  });
}

function isSame(kept: string, picture: Buffer): boolean {
  if (process.env.PICTURES === 'write') {
    save(kept, picture);
    return true;
  }
  const found = join(FOUND, kept.split('/').at(-1) ?? '');
  if (!existsSync(kept)) {
    save(found, picture);
    return false;
  }
  const [before, now] = [PNG.sync.read(readFileSync(kept)), PNG.sync.read(picture)];
  const { width, height } = now;
  const isAsLarge = before.width === width && before.height === height;
  const isClose = isAsLarge && pixelmatch(before.data, now.data, undefined, width, height) < SHARE * width * height;
  if (!isClose) save(found, picture);
  return isClose;
}

function save(path: string, picture: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, picture);
}
