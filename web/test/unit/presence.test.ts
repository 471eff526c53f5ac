import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OwnPresence } from '../../src/session/presence.ts';

function setUp() {
  const sent: unknown[] = [];
  return { sent, presence: new OwnPresence(({ availability }) => sent.push(availability?.split('_')[1])) };
}

test('an idle user is away, also after a reconnect, unless they chose to be busy', () => {
  const { sent, presence } = setUp();
  for (const isIdle of [false, true, true]) presence.setIdle(isIdle);
  presence.announce();
  presence.setIdle(false);
  presence.choose('AVAILABILITY_BUSY');
  presence.setIdle(true);
  presence.announce();
  assert.deepEqual(sent, ['AWAY', 'AWAY', 'AVAILABLE', 'BUSY', 'BUSY']);
});

test('only a device in use corrects another device that reports the user as away', () => {
  const { sent, presence } = setUp();
  presence.onReported('AVAILABILITY_AWAY');
  presence.setIdle(true);
  presence.onReported('AVAILABILITY_AWAY');
  presence.onReported('AVAILABILITY_AVAILABLE');
  assert.deepEqual(sent, ['AVAILABLE', 'AWAY']);
});
