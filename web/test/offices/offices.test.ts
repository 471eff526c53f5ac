// Tests the client while the Bangalore office is isolated. SHOTS=folder saves screenshots in that folder.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Cluster } from '../browser/cluster.ts';
import { hears, kept, People, PHONE, textsOf, write } from '../browser/people.ts';
import { startProxy } from './proxy.ts';

const BANGALORE = 2;
/** Nodes and routers must first detect a partition. During a partition, a page retries every 15 s. */
const LINE = { timeout: 120_000 };

async function shoot(name: string, ...pages: Page[]): Promise<void> {
  const folder = process.env.SHOTS;
  if (!folder) return;
  for (const page of pages) await page.screenshot({ path: `${folder}/${name}-${page.viewportSize()?.width}.png` });
}

test('an unreachable room is readable and continues in a linked branch', async () => {
  const cluster = await Cluster.start(undefined, ['--offices']);
  const people = await People.start(cluster);
  try {
    const launch = cluster.roomCalled('launch');
    const path = `/rooms/${launch}`;
    await cluster.say('alice', launch, 'We ship on Friday.');
    const carol = await people.open('carol', { router: BANGALORE, path });
    await hears(carol, 'We ship on Friday.');
    await carol.getByRole('button', { name: '4 members' }).click();
    await carol.getByText('Hosted in Boston').waitFor();
    await shoot('home', carol);
    await carol.keyboard.press('Escape');
    await carol.getByRole('button', { name: 'Add a room' }).click();
    await carol.getByRole('menuitem', { name: 'New room' }).click();
    await carol.getByLabel('Name', { exact: true }).fill('everybody');
    await carol.getByLabel(/^Shared across offices/).check();
    await shoot('new', carol);
    await carol.setViewportSize(PHONE.viewport);
    await shoot('new', carol);
    await carol.setViewportSize({ width: 1280, height: 800 });
    await carol.getByRole('button', { name: 'Create', exact: true }).click();
    await carol.getByRole('heading', { name: 'everybody' }).waitFor();
    await carol.getByRole('button', { name: '1 member' }).click();
    await carol.getByText('Shared across offices').waitFor();
    await carol.locator(`.room-link[href="${path}"]`).click();

    cluster.line('cut', 'bangalore');
    await carol.getByText('Bangalore has been isolated since').waitFor(LINE);
    await carol.getByText("launch is hosted in Boston, which can't be reached.").waitFor(LINE);
    // A user who arrives during the partition, on a phone and in German.
    const dave = await people.open('dave', { router: BANGALORE, path, ...PHONE, locale: 'de-DE' });
    await hears(dave, 'We ship on Friday.');
    await dave.getByText('Sie sehen den Stand von').waitFor();
    await shoot('away', carol, dave);

    await carol.getByRole('button', { name: 'Continue in a branch room' }).press('Enter');
    await carol.getByText('This is a branch of launch').waitFor();
    await write(carol, 'Monday is safer.');
    await dave.getByRole('button', { name: 'Im Ausweichraum fortsetzen' }).tap();
    await hears(dave, 'Monday is safer.');
    await carol.getByText('dave joined').waitFor();
    await shoot('branch', carol, dave);
    await dave.context().close();
    await cluster.say('alice', launch, 'Still Friday.');

    cluster.line('join', 'bangalore');
    await carol.getByRole('link', { name: 'Go to launch' }).click();
    await carol.getByText('Still Friday.').waitFor(LINE);
    const erin = await people.open('erin', { path, ...PHONE });
    await erin.getByRole('button', { name: 'Open branch room' }).waitFor(LINE);
    await carol.getByRole('button', { name: 'Open branch room' }).waitFor(LINE);
    await carol.getByText('has been isolated').waitFor({ ...LINE, state: 'detached' });
    await shoot('link', carol, erin);
    await erin.getByRole('button', { name: 'Open branch room' }).tap();
    await hears(erin, 'Monday is safer.');
    await carol.locator('.system', { hasText: 'the conversation continued in' }).press('ArrowRight');
    await carol.keyboard.press('Enter');
    await carol.getByText('This is a branch of launch, which is available again.').waitFor();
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

test('provisional messages become final after a partition, and are resent once after a failover', async () => {
  const cluster = await Cluster.start(undefined, ['--offices']);
  const people = await People.start(cluster);
  const proxy = await startProxy(cluster.address(BANGALORE));
  try {
    const room = cluster.roomCalled('bangalore');
    const path = `/rooms/${room}`;
    const sendAt = new Date(Date.now() + 86_400_000).toISOString();
    for (const text of ['Still wanted.', 'No longer wanted.'])
      await cluster.call('carol', 'MessageService/ScheduleMessage', { room, text, sendAt });
    await cluster.call('carol', 'RoomService/InviteMember', { room, person: await cluster.person('erin') });
    await cluster.say('alice', cluster.roomCalled('launch'), 'Lunch in Boston.');
    const carol = await people.open('carol', { baseURL: proxy.address, path });
    const message = (text: string) => carol.locator('.message[data-seq]', { hasText: text });
    const mark = (text: string) => message(text).getByText('Saved in this office');
    const isolate = async (): Promise<void> => {
      cluster.line('cut', 'bangalore');
      await carol.getByText('has been isolated since').waitFor(LINE);
    };
    await write(carol, 'Lunch in Bangalore.');
    await hears(carol, 'Lunch in Bangalore.');
    await cluster.waitApplied();

    await isolate();
    await write(carol, 'First partition.');
    await mark('First partition.').waitFor(LINE);
    await shoot('provisional', carol);
    await carol.goto('/search?text=lunch');
    await carol.getByText('These results are incomplete').waitFor(LINE);
    await shoot('search', carol);
    await carol.goto(path);
    await mark('First partition.').waitFor(LINE);
    cluster.line('join', 'bangalore');
    await mark('First partition.').waitFor({ ...LINE, state: 'detached' });
    await carol.getByText('has been isolated').waitFor({ ...LINE, state: 'detached' });
    assert.equal(await kept(carol, 'unsent'), '[]');

    await isolate();
    await carol.getByRole('button', { name: 'Add a room' }).click();
    await carol.getByRole('menuitem', { name: 'New room' }).click();
    await carol.getByLabel('Name', { exact: true }).fill('temporary');
    await carol.getByRole('button', { name: 'Create', exact: true }).click();
    await carol.getByRole('heading', { name: 'temporary' }).waitFor(LINE);
    await write(carol, 'In a lost room.');
    await mark('In a lost room.').waitFor(LINE);
    await carol.goto(path);
    await write(carol, 'Second partition.');
    await mark('Second partition.').waitFor(LINE);
    await write(carol, 'A password.');
    await mark('A password.').waitFor(LINE);
    await message('A password.').hover();
    await message('A password.').getByRole('button', { name: 'More', exact: true }).click();
    await carol.getByRole('menuitem', { name: 'Delete' }).click();
    await carol.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await hears(carol, 'This message was deleted.');
    await carol.getByRole('button', { name: '3 members' }).click();
    await carol.locator('.people li', { hasText: 'erin' }).getByText('⋯').click();
    await carol.getByRole('menuitem', { name: 'Remove from room' }).click();
    await carol.getByText('The Boston office has not received this change.').waitFor();
    await shoot('unreached', carol);
    await carol.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await carol.reload();
    await mark('Second partition.').waitFor(LINE);

    cluster.line('burn', 'bangalore');
    proxy.pointAt(cluster.address(0));
    await cluster.call('operator1', 'ClusterService/RescueOffice', { rescue: { office: 'bangalore', gone: true } });
    const operator = await people.open('operator2', { path: '/waits' });
    const notice = /Messages written in the Bangalore office between .*\d.* and .* may be lost\./;
    await operator.getByText(notice).waitFor(LINE);
    await shoot('approve', operator);
    await operator.getByRole('button', { name: 'Approve', exact: true }).click();
    await carol.getByText(notice).waitFor(LINE);
    await operator.context().close();
    await carol.locator('.row:has(.restored) ~ .row', { hasText: 'carol removed erin' }).waitFor(LINE);
    const texts = ['Lunch in Bangalore.', 'First partition.', 'Second partition.'];
    assert.deepEqual(await textsOf(carol, ''), texts);
    const history = await cluster.history('dave', room);
    assert.deepEqual(
      history.flatMap(({ text }) => text ?? []),
      texts,
    );
    await carol.getByRole('button', { name: 'Check members' }).click();
    await carol.locator('.people li', { hasText: 'dave' }).waitFor();
    const dave = await people.open('dave', { path, ...PHONE, locale: 'de-DE' });
    await dave.getByText('sind möglicherweise verloren').waitFor();
    assert.equal(await dave.getByText('Mitglieder prüfen').count(), 0);
    await shoot('failover', carol, dave);

    await carol.locator('.room-link[href="/drafts"]').click();
    await carol.locator('.refused', { hasText: 'In a lost room.' }).waitFor(LINE);
    const scheduled = (text: string) => carol.locator('.excerpts li', { hasText: text });
    await scheduled('Still wanted.').getByText('On hold after').waitFor(LINE);
    await shoot('drafts', carol);
    await scheduled('Still wanted.').getByRole('button', { name: 'Confirm' }).click();
    await scheduled('No longer wanted.').getByRole('button', { name: 'Discard' }).click();
    await carol.getByText('On hold after').first().waitFor({ state: 'detached' });
    assert.equal(await scheduled('wanted.').count(), 1);
    await scheduled('Still wanted.').getByRole('button', { name: 'Send now' }).waitFor();
    assert.deepEqual(people.faults, []);
  } catch (error) {
    const pages = people.browser.contexts().flatMap(context => context.pages());
    for (const [at, page] of pages.entries()) await shoot(`failed-${at}`, page);
    throw error;
  } finally {
    await people.browser.close();
    proxy.close();
    await cluster.stop();
  }
});
