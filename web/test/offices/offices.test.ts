// Tests the client while the Bangalore office is isolated. SHOTS=folder saves screenshots in that folder.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Cluster } from '../browser/cluster.ts';
import { messageTexts, People, PHONE, readStore, sendMessage, waitForMessage } from '../browser/people.ts';
import { startProxy } from './proxy.ts';

const BANGALORE = 2;
/** Nodes and routers must first detect a partition. During a partition, a page retries every 15 s. */
const PARTITION_WAIT = { timeout: 120_000 };

async function saveScreenshots(name: string, ...pages: Page[]): Promise<void> {
  const folder = process.env.SHOTS;
  if (!folder) return;
  for (const page of pages) await page.screenshot({ path: `${folder}/${name}-${page.viewportSize()?.width}.png` });
}

test('an unreachable room is readable and continues in a linked branch', async () => {
  const cluster = await Cluster.start(undefined, ['--offices']);
  const people = await People.start(cluster);
  try {
    const launch = cluster.roomId('launch');
    const path = `/rooms/${launch}`;
    await cluster.send('alice', launch, 'We ship on Friday.');
    const carol = await people.openWithoutWaiting('carol', { router: BANGALORE, path });
    await waitForMessage(carol, 'We ship on Friday.');
    await carol.getByRole('button', { name: '4 members' }).click();
    await carol.getByText('Hosted in Boston').waitFor();
    await saveScreenshots('home', carol);
    await carol.keyboard.press('Escape');
    await carol.getByRole('button', { name: 'Add a room' }).click();
    await carol.getByRole('menuitem', { name: 'New room' }).click();
    await carol.getByLabel('Name', { exact: true }).fill('everybody');
    await carol.getByLabel(/^Shared across offices/).check();
    await saveScreenshots('new', carol);
    await carol.setViewportSize(PHONE.viewport);
    await saveScreenshots('new', carol);
    await carol.setViewportSize({ width: 1280, height: 800 });
    await carol.getByRole('button', { name: 'Create', exact: true }).click();
    await carol.getByRole('heading', { name: 'everybody' }).waitFor();
    await carol.getByRole('button', { name: '1 member' }).click();
    await carol.getByText('Shared across offices').waitFor();
    await carol.locator(`.room-link[href="${path}"]`).click();

    cluster.controlOffice('cut', 'bangalore');
    await carol.getByText('Bangalore has been isolated since').waitFor(PARTITION_WAIT);
    await carol.getByText("launch is hosted in Boston, which can't be reached.").waitFor(PARTITION_WAIT);
    // A user who arrives during the partition, on a phone and in German.
    const dave = await people.openWithoutWaiting('dave', { router: BANGALORE, path, ...PHONE, locale: 'de-DE' });
    await waitForMessage(dave, 'We ship on Friday.');
    await dave.getByText('Sie sehen den Stand von').waitFor();
    await saveScreenshots('away', carol, dave);

    await carol.getByRole('button', { name: 'Continue in a branch room' }).press('Enter');
    await carol.getByText('This is a branch of launch').waitFor();
    await sendMessage(carol, 'Monday is safer.');
    await dave.getByRole('button', { name: 'Im Ausweichraum fortsetzen' }).tap();
    await waitForMessage(dave, 'Monday is safer.');
    await carol.getByText('dave joined').waitFor();
    await saveScreenshots('branch', carol, dave);
    await dave.context().close();
    await cluster.send('alice', launch, 'Still Friday.');

    cluster.controlOffice('join', 'bangalore');
    await carol.getByRole('link', { name: 'Go to launch' }).click();
    await carol.getByText('Still Friday.').waitFor(PARTITION_WAIT);
    const erin = await people.openWithoutWaiting('erin', { path, ...PHONE });
    await erin.getByRole('button', { name: 'Open branch room' }).waitFor(PARTITION_WAIT);
    await carol.getByRole('button', { name: 'Open branch room' }).waitFor(PARTITION_WAIT);
    await carol.getByText('has been isolated').waitFor({ ...PARTITION_WAIT, state: 'detached' });
    await saveScreenshots('link', carol, erin);
    await erin.getByRole('button', { name: 'Open branch room' }).tap();
    await waitForMessage(erin, 'Monday is safer.');
    await carol.locator('.system', { hasText: 'the conversation continued in' }).press('ArrowRight');
    await carol.keyboard.press('Enter');
    await carol.getByText('This is a branch of launch, which is available again.').waitFor();
    await saveScreenshots('back', carol, erin);
    assert.deepEqual(people.errors, []);
  } catch (error) {
    await saveScreenshots('failed', ...people.browser.contexts().flatMap(context => context.pages()));
    throw error;
  } finally {
    await people.browser.close();
    await cluster.stop();
  }
});

test('provisional messages become final after a partition, and are resent once after a failover', async () => {
  const cluster = await Cluster.start(undefined, ['--offices']);
  const people = await People.start(cluster);
  const proxy = await startProxy(cluster.pageUrl(BANGALORE));
  try {
    const room = cluster.roomId('bangalore');
    const path = `/rooms/${room}`;
    const sendAt = new Date(Date.now() + 86_400_000).toISOString();
    for (const text of ['Still wanted.', 'No longer wanted.'])
      await cluster.call('carol', 'MessageService/ScheduleMessage', { room, text, sendAt });
    await cluster.call('carol', 'RoomService/InviteMember', { room, person: await cluster.personId('erin') });
    await cluster.send('alice', cluster.roomId('launch'), 'Lunch in Boston.');
    const carol = await people.openWithoutWaiting('carol', { baseURL: proxy.address, path });
    const message = (text: string) => carol.locator('.message[data-seq]', { hasText: text });
    const provisionalMark = (text: string) => message(text).getByText('Saved in this office');
    const isolate = async (): Promise<void> => {
      cluster.controlOffice('cut', 'bangalore');
      await carol.getByText('has been isolated since').waitFor(PARTITION_WAIT);
    };
    await sendMessage(carol, 'Lunch in Bangalore.');
    await waitForMessage(carol, 'Lunch in Bangalore.');
    await cluster.waitApplied();

    await isolate();
    await sendMessage(carol, 'First partition.');
    await provisionalMark('First partition.').waitFor(PARTITION_WAIT);
    await saveScreenshots('provisional', carol);
    await carol.goto('/search?text=lunch');
    await carol.getByText('These results are incomplete').waitFor(PARTITION_WAIT);
    await saveScreenshots('search', carol);
    await carol.goto(path);
    await provisionalMark('First partition.').waitFor(PARTITION_WAIT);
    cluster.controlOffice('join', 'bangalore');
    await provisionalMark('First partition.').waitFor({ ...PARTITION_WAIT, state: 'detached' });
    await carol.getByText('has been isolated').waitFor({ ...PARTITION_WAIT, state: 'detached' });
    assert.equal(await readStore(carol, 'unsent'), '[]');

    await isolate();
    await carol.getByRole('button', { name: 'Add a room' }).click();
    await carol.getByRole('menuitem', { name: 'New room' }).click();
    await carol.getByLabel('Name', { exact: true }).fill('temporary');
    await carol.getByRole('button', { name: 'Create', exact: true }).click();
    await carol.getByRole('heading', { name: 'temporary' }).waitFor(PARTITION_WAIT);
    await sendMessage(carol, 'In a lost room.');
    await provisionalMark('In a lost room.').waitFor(PARTITION_WAIT);
    await carol.goto(path);
    await sendMessage(carol, 'Second partition.');
    await provisionalMark('Second partition.').waitFor(PARTITION_WAIT);
    await sendMessage(carol, 'A password.');
    await provisionalMark('A password.').waitFor(PARTITION_WAIT);
    await message('A password.').hover();
    await message('A password.').getByRole('button', { name: 'More', exact: true }).click();
    await carol.getByRole('menuitem', { name: 'Delete' }).click();
    await carol.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await waitForMessage(carol, 'This message was deleted.');
    await carol.getByRole('button', { name: '3 members' }).click();
    await carol.locator('.people li', { hasText: 'erin' }).getByText('⋯').click();
    await carol.getByRole('menuitem', { name: 'Remove from room' }).click();
    await carol.getByText('The Boston office has not received this change.').waitFor();
    await saveScreenshots('unreached', carol);
    await carol.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await carol.reload();
    await provisionalMark('Second partition.').waitFor(PARTITION_WAIT);

    cluster.controlOffice('burn', 'bangalore');
    proxy.pointAt(cluster.pageUrl(0));
    await cluster.call('operator1', 'ClusterService/RescueOffice', { rescue: { office: 'bangalore', gone: true } });
    const operator = await people.openWithoutWaiting('operator2', { path: '/waits' });
    const notice = /Messages written in the Bangalore office between .*\d.* and .* may be lost\./;
    await operator.getByText(notice).waitFor(PARTITION_WAIT);
    await saveScreenshots('approve', operator);
    await operator.getByRole('button', { name: 'Approve', exact: true }).click();
    await carol.getByText(notice).waitFor(PARTITION_WAIT);
    await operator.context().close();
    await carol.locator('.row:has(.restored) ~ .row', { hasText: 'carol removed erin' }).waitFor(PARTITION_WAIT);
    const texts = ['Lunch in Bangalore.', 'First partition.', 'Second partition.'];
    assert.deepEqual(await messageTexts(carol, ''), texts);
    const history = await cluster.history('dave', room);
    assert.deepEqual(
      history.flatMap(({ text }) => text ?? []),
      texts,
    );
    await carol.getByRole('button', { name: 'Check members' }).click();
    await carol.locator('.people li', { hasText: 'dave' }).waitFor();
    const dave = await people.openWithoutWaiting('dave', { path, ...PHONE, locale: 'de-DE' });
    await dave.getByText('sind möglicherweise verloren').waitFor();
    assert.equal(await dave.getByText('Mitglieder prüfen').count(), 0);
    await saveScreenshots('failover', carol, dave);

    await carol.locator('.room-link[href="/drafts"]').click();
    await carol.locator('.refused', { hasText: 'In a lost room.' }).waitFor(PARTITION_WAIT);
    const scheduled = (text: string) => carol.locator('.excerpts li', { hasText: text });
    await scheduled('Still wanted.').getByText('On hold after').waitFor(PARTITION_WAIT);
    await saveScreenshots('drafts', carol);
    await scheduled('Still wanted.').getByRole('button', { name: 'Confirm' }).click();
    await scheduled('No longer wanted.').getByRole('button', { name: 'Discard' }).click();
    await carol.getByText('On hold after').first().waitFor({ state: 'detached' });
    assert.equal(await scheduled('wanted.').count(), 1);
    await scheduled('Still wanted.').getByRole('button', { name: 'Send now' }).waitFor();
    assert.deepEqual(people.errors, []);
  } catch (error) {
    const pages = people.browser.contexts().flatMap(context => context.pages());
    for (const [index, page] of pages.entries()) await saveScreenshots(`failed-${index}`, page);
    throw error;
  } finally {
    await people.browser.close();
    proxy.close();
    await cluster.stop();
  }
});
