// Tests pages that stay open past midnight, run with a wrong system clock, or use another time zone.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from './cluster.ts';
import { type People, waitForMessage } from './people.ts';

const HOUR_MS = 3_600_000;

export function clocks(world: () => { cluster: Cluster; people: People }): void {
  test('dates and status expiry are correct when the local clock is days behind', async () => {
    const { cluster, people } = world();
    const room = await cluster.createRoom('clocks', ['cleo', 'bob']);
    const cleo = await people.openAs('cleo', {
      path: `/rooms/${room}`,
      prepare: page => page.clock.install({ time: Date.now() - 72 * HOUR_MS }),
    });
    await cluster.send('bob', room, 'good night');
    await waitForMessage(cleo, 'good night');
    await cleo.getByRole('button', { name: 'Attach files' }).waitFor();
    await cleo.locator('.own-button').click();
    await cleo.getByRole('menuitemradio', { name: 'Busy' }).click();
    await cleo.getByRole('button', { name: '30 minutes' }).click();
    await cleo.getByRole('button', { name: 'Save' }).click();
    await cleo.locator('.sidebar-foot').getByText('Busy until').waitFor();
    await cleo.getByRole('heading', { name: 'Today' }).waitFor();

    await cleo.clock.fastForward(24 * HOUR_MS);
    await cleo.getByRole('heading', { name: 'Today' }).waitFor({ state: 'detached' });
    await cleo.context().close();
  });

  test('an operator’s page does not probe the feature level, and does not poll while idle', async () => {
    const recordCalls = (): void => {
      const post = MessagePort.prototype.postMessage;
      MessagePort.prototype.postMessage = function (message) {
        if (message?.method) sessionStorage.calls = `${sessionStorage.calls ?? ''} ${message.method}`;
        post.call(this, message);
      };
    };
    const alice = await world().people.openAs('alice', {
      path: '/drafts',
      prepare: page => Promise.all([page.clock.install(), page.addInitScript(recordCalls)]),
    });
    const takeCalls = (): Promise<string> =>
      alice.evaluate(() => {
        const { calls } = sessionStorage;
        sessionStorage.calls = '';
        return calls;
      });
    await alice.waitForFunction(() => sessionStorage.calls?.includes('GetBacklog'));
    assert.doesNotMatch(await takeCalls(), /ListMentions|ListInbox/);
    await alice.clock.fastForward(HOUR_MS);
    assert.doesNotMatch(await takeCalls(), /ListActs|ListContacts|(Cluster|Operator|Audit|Search)Service/);
    await alice.keyboard.press('Shift');
    assert.match(await takeCalls(), /ListActs.*GetBacklog|GetBacklog.*ListActs/);
    await alice.context().close();
  });

  test('the selected time zone is kept even if the browser uses an alias', async () => {
    const { cluster, people } = world();
    for (const timeZone of ['Asia/Kolkata', 'UTC']) {
      await cluster.call('cleo', 'PersonService/SetProfile', { name: 'Cleo', timeZone });
      const cleo = await people.openAs('cleo', { path: '/settings' });
      await cleo.getByRole('button', { name: /^Cleo/ }).waitFor();
      assert.equal(await cleo.getByLabel('Time zone').inputValue(), timeZone);
      await cleo.context().close();
    }
  });
}
