import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';

const PATIENCE_MS = 60_000;
const AGAIN_MS = 100;

/** Polls until `poll` returns a truthy value. Use it for conditions that emit no event. */
export async function until<Found>(look: () => Promise<Found> | Found): Promise<NonNullable<Found>> {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await wait(AGAIN_MS)) {
    const found = await look();
    if (found) return found;
  }
  return assert.fail(`timed out waiting for: ${look}`);
}
