import assert from 'node:assert/strict';
import { test } from 'node:test';

test('data is refreshed only on input, and at most once per interval', async ({ mock }) => {
  mock.timers.enable({ apis: ['Date', 'setInterval', 'setTimeout'], now: 1e12 });
  const page = new EventTarget();
  Object.assign(globalThis, { addEventListener: page.addEventListener.bind(page) });
  const { whileActive } = await import('../../src/page/activity.ts');
  let reads = 0;
  const readsAfter = (milliseconds: number, input?: string): number => {
    mock.timers.tick(milliseconds);
    if (input) page.dispatchEvent(new Event(input));
    return reads;
  };
  const stop = whileActive(60_000, () => reads++);
  assert.equal(readsAfter(3_600_000), 1);
  assert.equal(readsAfter(1, 'keydown'), 2);
  assert.equal(readsAfter(59_999, 'pointerdown'), 2);
  assert.equal(readsAfter(1, 'focus'), 3);
  stop();
  assert.equal(readsAfter(60_000, 'keydown'), 3);
});
