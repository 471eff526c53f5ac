// Data that the server does not push is refreshed on user input, so an idle page makes no calls.
import { signal } from '@preact/signals';

/** The interval for data that rarely changes, and for queries that are written to the audit log. */
export const SLOW_POLL_MS = 900_000;

/** When the user last clicked, typed or returned to the window, in milliseconds. */
export const lastInput = signal(Date.now());

for (const type of ['pointerdown', 'keydown', 'focus']) addEventListener(type, () => (lastInput.value = Date.now()));

/** Calls `read` now, and then on user input at most once per interval. Returns a function that stops it. */
export function whileActive(intervalMs: number, read: () => void): () => void {
  let last = 0;
  return lastInput.subscribe(() => {
    // The clock may have been set back.
    if (Math.abs(Date.now() - last) < intervalMs) return;
    last = Date.now();
    read();
  });
}
