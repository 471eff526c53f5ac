import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';

const TIMEOUT_MS = 60_000;
const POLL_MS = 100;

/** Polls until `poll` returns a truthy value. Use it for conditions that emit no event. */
export async function until<Value>(poll: () => Promise<Value> | Value): Promise<NonNullable<Value>> {
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await wait(POLL_MS)) {
    const value = await poll();
    if (value) return value;
  }
  return assert.fail(`timed out waiting for: ${poll}`);
}
