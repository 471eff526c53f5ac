// People at their browsers while Bangalore is cut off. With SHOTS=folder each screen is saved there.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Cluster } from '../browser/cluster.ts';
import { hears, People, PHONE, write } from '../browser/people.ts';

const BANGALORE = 2;
/** A cut is noticed by nodes, then by routers, and then by a page that looks every 15 s. */
const LINE = { timeout: 120_000 };

async function shoot(name: string, ...pages: Page[]): Promise<void> {
  const folder = process.env.SHOTS;
  if (!folder) return;
  for (const page of pages) await page.screenshot({ path: `${folder}/${name}-${page.viewportSize()?.width}.png` });
}

test('a room out of reach is read as of before, its branch is talked in, and it links to that', async () => {
  const cluster = await Cluster.start(undefined, ['--offices']);
  const people = await People.start(cluster);
  try {
    const launch = cluster.roomCalled('launch');
    const path = `/rooms/${launch}`;
    await cluster.say('alice', launch, 'We ship on Friday.');
    const carol = await people.open('carol', { router: BANGALORE, path });
    await hears(carol, 'We ship on Friday.');
    await carol.getByRole('button', { name: '4 members' }).click();
    await carol.getByText('At home in Boston').waitFor();
    await shoot('home', carol);
    await carol.keyboard.press('Escape');
    await carol.getByRole('button', { name: 'Add a room' }).click();
    await carol.getByRole('menuitem', { name: 'New room' }).click();
    await carol.getByLabel('Name', { exact: true }).fill('everybody');
    await carol.getByLabel(/^For the whole company/).check();
    await shoot('new', carol);
    await carol.setViewportSize(PHONE.viewport);
    await shoot('new', carol);
    await carol.setViewportSize({ width: 1280, height: 800 });
    await carol.getByRole('button', { name: 'Create', exact: true }).click();
    await carol.getByRole('heading', { name: 'everybody' }).waitFor();
    await carol.getByRole('button', { name: '1 member' }).click();
    await carol.getByText('For the whole company').waitFor();
    await carol.locator(`.room-link[href="${path}"]`).click();

    cluster.line('cut', 'bangalore');
    await carol.getByText('Bangalore has been on its own since').waitFor(LINE);
    await carol.getByText("launch is in Boston, which can't be reached.").waitFor(LINE);
    // Somebody who comes during the cut, by phone and in German.
    const dave = await people.open('dave', { router: BANGALORE, path, ...PHONE, locale: 'de-DE' });
    await hears(dave, 'We ship on Friday.');
    await dave.getByText('Sie sehen den Stand von').waitFor();
    await shoot('away', carol, dave);

    await carol.getByRole('button', { name: 'Talk on here' }).press('Enter');
    await carol.getByText('A branch of launch').waitFor();
    await write(carol, 'Monday is safer.');
    await dave.getByRole('button', { name: 'Hier weiterreden' }).tap();
    await hears(dave, 'Monday is safer.');
    await carol.getByText('dave joined').waitFor();
    await shoot('branch', carol, dave);
    await dave.context().close();
    await cluster.say('alice', launch, 'Still Friday.');

    cluster.line('join', 'bangalore');
    await carol.getByRole('link', { name: 'Go to launch' }).click();
    await carol.getByText('Still Friday.').waitFor(LINE);
    const erin = await people.open('erin', { path, ...PHONE });
    await erin.getByRole('button', { name: 'Open the branch' }).waitFor(LINE);
    await carol.getByRole('button', { name: 'Open the branch' }).waitFor(LINE);
    await carol.getByText('has been on its own').waitFor({ ...LINE, state: 'detached' });
    await shoot('link', carol, erin);
    await erin.getByRole('button', { name: 'Open the branch' }).tap();
    await hears(erin, 'Monday is safer.');
    await carol.locator('.system', { hasText: 'talk went on in' }).press('ArrowRight');
    await carol.keyboard.press('Enter');
    await carol.getByText('A branch of launch, which can be reached again.').waitFor();
    await shoot('back', carol, erin);
    assert.deepEqual(people.faults, []);
  } catch (error) {
    await shoot('failed', ...people.browser.contexts().flatMap(context => context.pages()));
    throw error;
  } finally {
    await people.browser.close();
    await cluster.stop();
  }
});
