// Tracks whether the user is at the page. Data that the server does not push is refreshed on user input, so an idle page
// makes no calls.
import { signal } from '@preact/signals';

/** The interval for data that rarely changes, and for queries that are written to the audit log. */
export const SLOW_POLL_MS = 900_000;

/** When the user last clicked, typed or returned to the window, in milliseconds. */
export const lastInput = signal(Date.now());

for (const type of ['pointerdown', 'keydown', 'focus']) addEventListener(type, () => (lastInput.value = Date.now()));

/** A user who has not touched the page for this long has probably left the device. */
const IDLE_MS = 300_000;
let lastActive = Date.now();
export const isIdle = signal(false);

for (const type of ['pointerdown', 'pointermove', 'wheel', 'keydown', 'input', 'focus']) {
  addEventListener(type, () => {
    lastActive = Date.now();
    isIdle.value = false;
  });
}

/** Uses the wall clock, because timers stop while the device sleeps. */
export function updateIdle(): void {
  isIdle.value = Math.abs(Date.now() - lastActive) > IDLE_MS;
}

/** Whether the user can be assumed to see what the page shows. */
export function isPresent(): boolean {
  updateIdle();
  return !isIdle.peek() && !document.hidden && document.hasFocus();
}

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
