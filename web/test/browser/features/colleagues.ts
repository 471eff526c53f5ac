// The directory, avatars, custom groups and custom emoji.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import type { Cluster } from '../cluster.ts';
import { composer, type People, PHONE, waitForMessage } from '../people.ts';

const PHOTO = 'test/pictures/room-dark.png';

const button = (within: Page | Locator, name: string): Locator => within.getByRole('button', { name, exact: true });
const tile = (page: Page, hasText: string): Locator => page.locator('.tiles > li', { hasText });
const imageInput = (page: Page): Locator => page.locator('.picture-choice input[type=file]');

export function colleagues(world: () => { cluster: Cluster; people: People }): void {
  test('the directory finds users by office and title, and an operator can remove avatars', async () => {
    const { cluster, people } = world();
    const profile = { office: 'Tromsø', timeZone: 'Asia/Tokyo' };
    await cluster.call('yara', 'PersonService/SetProfile', { ...profile, name: 'Yara Holm', title: 'Glaciologist' });
    await cluster.call('zeno', 'PersonService/SetProfile', { ...profile, name: 'Åke Zeno', title: 'Cook' });
    const yara = await people.openAs('yara', { path: '/settings' });
    await imageInput(yara).setInputFiles('package.json');
    await yara.getByText("isn't a supported image").waitFor();
    await imageInput(yara).setInputFiles(PHOTO);
    await yara.locator('.sidebar .avatar img').waitFor();

    const operator = await people.openAs('alice', { path: '/directory', ...PHONE });
    const search = operator.getByRole('searchbox', { name: /^Name/ });
    await search.fill('tromso');
    await operator.locator('.tiles', { hasText: /^ÅZÅke Zeno.*Yara Holm.*Tromsø · .*\d:\d\d/ }).waitFor();
    await search.fill('glac trom');
    await tile(operator, 'Zeno').waitFor({ state: 'detached' });
    const avatar = tile(operator, 'Yara').locator('img');
    const size = await avatar.evaluate((image: HTMLImageElement) =>
      image.decode().then(() => [image.naturalWidth, image.naturalHeight]),
    );
    assert.deepEqual(size, [192, 192]);
    await avatar.tap();
    await button(operator, 'Remove avatar').tap();
    await button(operator, 'Remove').tap();
    await avatar.waitFor({ state: 'detached' });

    await yara.locator('.sidebar a[href="/directory"]').click();
    await yara.getByRole('searchbox', { name: /^Name/ }).fill('cook');
    await button(yara, 'Message Åke Zeno').click();
    await composer(yara).waitFor();
    for (const page of [yara, operator]) await page.context().close();
  });

  test('custom groups and emoji can be created, used and deleted', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('kayaks', ['ulla']);
    const veit = await people.openAs('veit', { path: `/rooms/${room}`, router: 1 });
    const ulla = await people.openAs('ulla', { path: '/directory?tab=groups' });
    const submit = async (name: string): Promise<void> => {
      await ulla.locator('input[name=name]').fill(name);
      await ulla.keyboard.press('Enter');
    };
    await button(ulla, 'New group').click();
    await submit('everyone');
    await ulla.getByRole('alert').getByText('name or id is already in use').waitFor();
    await submit('Paddlers');
    await ulla.getByRole('combobox').fill('veit');
    await ulla.getByRole('option', { name: 'veit' }).click();
    await button(ulla, 'Remove veit').waitFor();
    await button(ulla, 'Rename').click();
    await submit('Kayak Crew');
    await button(ulla.getByRole('dialog', { name: '@kayak-crew' }), 'Close').click();

    await ulla.getByRole('link', { name: 'Emoji' }).click();
    await button(ulla, 'Add emoji').click();
    await imageInput(ulla).setInputFiles(PHOTO);
    await ulla.locator('.picture-choice img').waitFor();
    await submit('kayak_roll');
    await tile(ulla, ':kayak_roll:').locator('img').waitFor();

    await ulla.locator(`.sidebar a[href="/rooms/${room}"]`).click();
    await button(ulla, 'Invite people').click();
    await ulla.locator('.choice input').fill('kayak');
    await ulla.getByRole('option', { name: 'kayak-crew' }).click();
    await button(ulla.getByRole('dialog'), 'Invite').click();
    await ulla.getByRole('dialog').waitFor({ state: 'detached' });
    await button(ulla, '2 members').click();
    await composer(veit).waitFor();
    for (const typed of ['@kayak', ':kayak_']) {
      await composer(ulla).pressSequentially(typed);
      await ulla.getByRole('option', { name: /kayak[-_]/ }).click();
    }
    await composer(ulla).press('Enter');
    await waitForMessage(veit, '@kayak-crew');
    const message = veit.locator('.message[data-seq]', { hasText: '@kayak-crew' });
    await message.getByAltText(':kayak_roll:').waitFor();
    const { mentions } = await cluster.call<{ mentions?: unknown[] }>('veit', 'MessageService/ListMentions');
    assert.equal(mentions?.length, 1);
    await message.hover();
    await button(message, 'Add reaction').click();
    await veit.locator('.emoji-picker input').fill('kayak_');
    await button(veit.locator('.emoji-grid'), 'kayak_roll').click();
    await ulla.locator('.reactions').getByAltText(':kayak_roll:').waitFor();

    await veit.goto('/directory?tab=groups');
    await tile(veit, '@kayak-crew').click();
    await button(veit, 'Leave').click();
    await veit.getByText('Any member can add you').waitFor();
    await ulla.goBack();
    await button(tile(ulla, ':kayak_roll:'), 'Remove').click();
    await button(ulla.getByRole('dialog'), 'Remove').click();
    await tile(ulla, ':kayak_roll:').waitFor({ state: 'detached' });
    await ulla.getByRole('link', { name: 'Groups' }).click();
    await tile(ulla, '@kayak-crew').click();
    await button(ulla, 'Delete').click();
    await button(ulla, 'Delete group').click();
    await tile(ulla, '@kayak-crew').waitFor({ state: 'detached' });
    for (const page of [ulla, veit]) await page.context().close();
  });
}
