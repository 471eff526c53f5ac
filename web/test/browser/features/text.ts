// Viewers for files, forwards, emoji names and reminders with a date.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { accessibilityViolations } from '../accessibility.ts';
import type { Cluster } from '../cluster.ts';
import { type People, sendMessage, waitForMessage } from '../people.ts';
import { JAPANESE_FONT, pdfOf, recordVideo, UNPLAYABLE_VIDEO, wavOf } from '../samples.ts';

const button = (within: Page | Locator, name: string): Locator => within.getByRole('button', { name, exact: true });

async function sendFiles(page: Page, text: string, files: Record<string, Buffer>): Promise<void> {
  const chosen = Object.entries(files).map(([name, buffer]) => ({ name, mimeType: '', buffer }));
  await page.getByLabel('Attach files').first().setInputFiles(chosen);
  await sendMessage(page, text);
  for (const { name } of chosen) await button(page, `Download ${name}`).waitFor();
}

export function text(world: () => { cluster: Cluster; people: People }): void {
  test('PDFs, audio and video are fetched on request, and shown in the page', async () => {
    const { cluster, people } = world();
    const path = `/rooms/${await cluster.createRoom('recordings', ['tessa', 'carol'])}`;
    const tessa = await people.openAs('tessa', { path });
    const fetched: string[] = [];
    tessa.on('request', request => /\/v1\/files\/\w+\/|\/pdf/.test(request.url()) && fetched.push(request.url()));
    await sendFiles(tessa, 'From the meeting', {
      'plan.pdf': pdfOf(['First page', ...Array<string>(10).fill('More'), 'Last page']),
      'invoice.pdf': pdfOf(['Total 1,200'], JAPANESE_FONT),
      'minutes.wav': wavOf(600),
      'tour.webm': await recordVideo(tessa),
      'odd.mp4': UNPLAYABLE_VIDEO,
      'cut.pdf': Buffer.from('%PDF-1.4 and nothing else'),
      'page.pdf': Buffer.from('<!DOCTYPE html><script>alert(1)</script>'),
    });
    assert.deepEqual(fetched, []);
    assert.equal(await button(tessa, 'View page.pdf').count(), 0, 'the content decides the type, not the name');

    await button(tessa, 'View plan.pdf').click();
    await tessa.getByText('First page').waitFor();
    await tessa.waitForFunction(() => {
      const canvas = document.querySelector<HTMLCanvasElement>('.pdf-page canvas');
      const middle = canvas?.getContext('2d')?.getImageData(canvas.width / 2, canvas.height / 2, 1, 1);
      return middle?.data.join() === '255,0,0,255';
    });
    assert.deepEqual(await accessibilityViolations(tessa), []);
    await tessa.keyboard.press('End');
    await tessa.getByText('Last page').waitFor();
    await tessa.getByText('Page 12 of 12').waitFor();
    assert.equal(await tessa.getByText("can't be displayed").count(), 0);
    await tessa.getByText('First page').waitFor({ state: 'detached' });
    await tessa.goBack();
    await tessa.getByRole('dialog').waitFor({ state: 'detached' });
    assert.ok(tessa.url().endsWith(path), 'Back closes the viewer, and the room stays open');
    for (const [name, shown] of [
      ['Play tour.webm', tessa.locator('video')],
      ['Play odd.mp4', tessa.getByText("Your browser can't play this file")],
      ['View invoice.pdf', tessa.getByText("Some pages, text or images can't be displayed")],
      ['View cut.pdf', tessa.getByText("This PDF can't be displayed")],
    ] as const) {
      await button(tessa, name).click();
      await shown.waitFor();
      if (name.endsWith('webm')) await tessa.waitForFunction(() => document.querySelector('video')?.videoWidth === 320);
      await button(tessa.getByRole('dialog'), 'Close').click();
    }
    await tessa.context().close();

    // With a session cookie, the player requests only the ranges that it needs.
    const carol = await people.openAs('', { path });
    await button(carol, 'Continue as carol').click();
    const firstRange = carol.waitForResponse(/\?play$/);
    await button(carol, 'Play minutes.wav').click();
    const headers = (await firstRange).headers();
    await carol.waitForFunction(() => document.querySelector('audio')?.duration === 600);
    await carol.locator('audio').evaluate((audio: HTMLAudioElement) => {
      audio.currentTime = 590;
    });
    await carol.waitForFunction(() => (document.querySelector('audio')?.currentTime ?? 0) > 590);
    await button(carol, 'Stop playing minutes.wav').click();
    await carol.locator('audio').waitFor({ state: 'detached' });

    await button(carol, 'View plan.pdf').click();
    await carol.getByText('First page').waitFor();
    const targetSeq = await carol.locator('.message[data-seq]').last().getAttribute('data-seq');
    await cluster.call('tessa', 'MessageService/RedactMessage', { room: path.split('/')[2], targetSeq });
    await carol.getByRole('dialog').waitFor({ state: 'detached' });
    await carol.context().close();
    assert.deepEqual(
      ['content-type', 'content-range', 'content-security-policy'].map(name => headers[name]),
      ['audio/wav', 'bytes 0-2097151/9600044', "sandbox; default-src 'none'"],
    );
  });

  test('a forward is sent with all its files or not at all, and hides a private source', async () => {
    const { cluster, people } = world();
    const source = await cluster.createRoom('merger', ['tessa'], { visibility: 'VISIBILITY_PRIVATE' });
    const target = await cluster.createRoom('figures', ['tessa', 'theo']);
    const tessa = await people.openAs('tessa', { path: `/rooms/${source}` });
    await sendFiles(tessa, 'The **quarterly** numbers', { 'a.csv': Buffer.from('a,b'), 'b.pdf': pdfOf(['Sums']) });
    await tessa.locator('.message[data-seq]').last().hover();
    await button(tessa, 'More').last().click();
    await tessa.getByRole('menuitem', { name: 'Forward' }).click();
    await tessa.getByRole('combobox').fill('figures');
    await tessa.getByRole('option', { name: 'figures', exact: true }).click();
    await tessa.getByLabel('Comment').fill('See :eyes:');
    await tessa.route('**/v1/files/*/*/2', route => route.abort());
    await button(tessa, 'Forward').click();
    await tessa.getByText("Nothing was sent, because b.pdf couldn't be copied").waitFor();
    const messages = async () => (await cluster.history('theo', target)).filter(({ kind }) => kind === 'message');
    assert.deepEqual(await messages(), []);
    await tessa.unroute('**/v1/files/*/*/2');
    await button(tessa, 'Forward').click();
    await tessa.getByText('Message forwarded').waitFor();
    const [{ text = '', files = [] } = {}, ...others] = await messages();
    assert.deepEqual([files.map(({ name }) => name), others], [['a.csv', 'b.pdf'], []]);
    assert.match(text, /^> \[tessa\]\(\S+\) \([\d :-]+ UTC\):\n> The \*\*quarterly\*\* numbers\n\nSee 👀$/u);

    await tessa.goto(`/rooms/${target}`);
    await tessa.locator(`.quote-source a[href^="/rooms/${source}/"]`).waitFor();
    await tessa.context().close();
    const theo = await people.openAs('theo', { path: `/rooms/${target}` });
    await button(theo, 'View b.pdf').waitFor();
    assert.match(await theo.locator('.quote-source').innerText(), /^tessa · Private conversation · .*\d:\d\d$/);
    assert.equal(await theo.locator('blockquote a').count(), 0);
    await cluster.waitIndexed('theo', target, 'quarterly');
    await theo.goto('/search?text=quarterly');
    const hit = theo.locator('.hits p', { has: theo.locator('mark', { hasText: 'quarterly' }) });
    assert.match(await hit.innerText(), /^tessa \([\d :-]+ UTC\): The quarterly numbers See 👀$/u);
    await theo.context().close();
  });

  test('pasted emoji names are replaced, and a reminder confirms its date', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('habits', ['tessa']);
    const tessa = await people.openAs('tessa', { path: `/rooms/${room}` });
    await button(tessa, 'Schedule or request confirmation').waitFor();
    await sendMessage(tessa, ':+1::skin-tone-4: ~old~ `:tada:` \\*new* :white_check_mark:');
    await waitForMessage(tessa, '👍🏽 old :tada: *new* ✅');
    await sendMessage(tessa, '/remind me on 2020-01-05 14:00 to pay');
    await tessa.getByText('That time has passed').waitFor();
    const date = new Date(Date.now() + 30 * 86_400_000).toLocaleDateString('en-GB', { day: 'numeric', month: 'long' });
    await sendMessage(tessa, `/remind me to pay on ${date} at 2pm`);
    await tessa.getByText(/^Reminder set for .*, 14:00\./).waitFor();
    await tessa.context().close();
  });
}
