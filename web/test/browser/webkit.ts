// Tests the main workflows in WebKit, the engine of Safari and of iPhones.
//
// Promise web-works-everywhere: The web client's main workflows also work in WebKit and Firefox.

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { missingProgram, WebKit } from './webdriver.ts';

const [ENTER, SHIFT, CONTROL, TAB, UP, RIGHT] = ['\uE007', '\uE008', '\uE009', '\uE004', '\uE013', '\uE014'];
const COMPOSER = '.room-main textarea';
const MESSAGE = '.message[data-seq]';

export function webkit(world: () => { cluster: Cluster }): void {
  const skip = missingProgram && `there is no ${missingProgram}`;
  test('sign-in, sending, editing, reactions, files and search work in WebKit', { skip }, async () => {
    const { cluster } = world();
    const room = await cluster.createRoom('webkit', ['carol', 'bob']);
    await cluster.send('carol', room, 'Which walnut table?');
    const bob = await WebKit.open(cluster.pageUrl(0));
    try {
      await bob.click('.demo button', 'bob');
      await bob.follow(`/rooms/${room}`);
      await bob.waitFor(MESSAGE, 'Which walnut table?');

      await bob.click(COMPOSER);
      await bob.type(`the long one${ENTER}`);
      await bob.waitFor(MESSAGE, 'the long one');
      await bob.type(`${UP}, please${ENTER}`);
      await bob.waitFor(MESSAGE, 'the long one, please');

      await bob.tap(`${MESSAGE} .text`, 'Which walnut table?');
      await bob.tap('.tools button', '👍');
      await bob.waitFor('.reactions button', '👍');
      await bob.click(COMPOSER);
      await bob.type(TAB, SHIFT);
      await bob.waitFor(`${MESSAGE}:focus`, 'the long one, please');
      await bob.type(UP);
      await bob.waitFor(`${MESSAGE}:focus`, 'Which walnut table?');
      await bob.type(ENTER);
      await bob.waitFor('.tools button:focus', '👍');
      await bob.type(RIGHT + ENTER);
      await bob.waitFor('.reactions button', '✅');

      await bob.selectFile(`.room-main input[type=file]`, resolve('test/pictures/rooms-phone.png'));
      await bob.waitFor('.tray', 'rooms-phone.png');
      await bob.click(COMPOSER);
      await bob.type(`like this${ENTER}`);
      await bob.waitFor(MESSAGE, 'like this');
      await bob.click('.picture:has(img[src])');
      await bob.click('dialog.large .icon-button');

      await cluster.waitIndexed('carol', room, 'walnut');
      await bob.type('k', CONTROL);
      await bob.waitFor('[role=combobox]:focus');
      await bob.type('walnut');
      await bob.waitFor('[role=option]', 'Search messages for');
      await bob.type(ENTER);
      await bob.click('.hits a', 'Which walnut table?');
      await bob.waitFor(`${MESSAGE}:focus`, 'Which walnut table?');
    } finally {
      await bob.close();
    }
    const texts = (await cluster.history('carol', room)).flatMap(({ text, reaction }) => text || reaction || []);
    assert.deepEqual(texts, ['Which walnut table?', 'the long one', 'the long one, please', '👍', '✅', 'like this']);
  });
}
