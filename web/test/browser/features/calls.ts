import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { faultsOf } from '../access.ts';
import type { Cluster } from '../cluster.ts';
import { hears, type People, PHONE } from '../people.ts';
import { button, linkTo } from '../sidebar.ts';

/** Returns the URL of the tab that `action` opens, and checks that the tab has no `opener` reference to the page. */
async function opened(page: Page, act: () => Promise<void>): Promise<string> {
  const [tab] = await Promise.all([page.context().waitForEvent('page'), act()]);
  await tab.getByText('a meeting').waitFor();
  assert.equal(await tab.evaluate(() => window.opener), null);
  await tab.close();
  return tab.url();
}

export function calls(world: () => { cluster: Cluster; people: People }): void {
  test('a call rings on a phone, and both users join the same meeting', async context => {
    const { cluster, people } = world();
    const provider = createServer((_, answer) => answer.end('a meeting'))
      .listen(0, '127.0.0.1')
      .unref();
    await once(provider, 'listening');
    const meetings = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
    const router = await cluster.routerWith({ 'call-url': `${meetings}/{meeting}`, 'call-link-hosts': '127.0.0.1' });
    context.after(async () => {
      provider.close();
      await router.stop();
    });
    const person = await cluster.person('cato');
    const { room } = await cluster.call<{ room: { id: string } }>('cleo', 'RoomService/OpenDirectRoom', { person });
    const cleo = await people.sit('cleo', { baseURL: router.address, path: `/rooms/${room.id}` });
    const cato = await people.sit('cato', { baseURL: router.address, ...PHONE, locale: 'de-DE' });
    await linkTo(cato, room.id).waitFor();
    const [dialog, ringing] = [cleo.getByRole('dialog'), cato.getByRole('region', { name: 'cleo ruft an' })];

    await button(cleo, 'Start a call').press('Enter');
    await dialog.getByText("doesn't record audio, video or screen sharing").waitFor();
    const meeting = await opened(cleo, () => cleo.keyboard.press('Enter'));
    assert.match(meeting, /\/[a-z]{24}$/);
    await ringing.waitFor();
    assert.deepEqual(await faultsOf(cato), []);
    assert.equal(await opened(cato, () => button(ringing, 'Teilnehmen').tap()), meeting);
    await hears(cleo, 'Joined: cleo, cato');
    await ringing.waitFor({ state: 'detached' });

    // The call also rings for a user who has the conversation open.
    await linkTo(cato, room.id).tap();
    await hears(cato, 'Beigetreten');
    // Simulates Safari, which blocks a new tab if a second has passed since the click.
    await cleo.evaluate(() => {
      window.open = () => null;
    });
    await button(cleo, 'Start a call').click();
    await dialog.getByRole('button', { name: 'Join the call started at' }).waitFor();
    await button(dialog, 'Use my own meeting link').click();
    await dialog.getByRole('textbox').fill('https://other.example/1');
    await button(dialog, 'Start a call').click();
    await dialog.getByText('Paste an https meeting link from 127.0.0.1').waitFor();
    await dialog.getByRole('textbox').fill(`${meetings}/cleo`);
    await button(dialog, 'Start a call').click();
    assert.equal(
      await opened(cleo, () => cleo.getByRole('link', { name: 'Open meeting' }).click()),
      `${meetings}/cleo`,
    );
    await button(ringing, 'Mit Nachricht ablehnen').tap();
    await hears(cleo, 'melde mich später');
    await Promise.all([cleo, cato].map(page => page.context().close()));
  });
}
