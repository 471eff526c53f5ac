import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';

const PATIENCE_MS = 60_000;
const AGAIN_MS = 100;

/** Waits for what no event tells of. */
export async function until<Found>(look: () => Promise<Found> | Found): Promise<NonNullable<Found>> {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await wait(AGAIN_MS)) {
    const found = await look();
    if (found) return found;
  }
  return assert.fail(`never so: ${look}`);
}
