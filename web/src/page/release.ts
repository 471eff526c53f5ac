// Detects upgrades. A page may stay open for days, and after an upgrade the routers no longer serve its chunks.
import { effect, signal } from '@preact/signals';
import { link } from './session.ts';

/** Whether the routers serve a different release from this page's. */
export const isOutdated = signal(false);

const ownScriptUrl = document.querySelector<HTMLScriptElement>('script[type=module][src]')?.src ?? '';

export async function checkForNewRelease(): Promise<void> {
  if (!import.meta.env.PROD || !ownScriptUrl) return;
  try {
    // This URL is not in the service worker's cache, so the request reaches a router.
    const response = await fetch('/?release', { cache: 'no-cache', headers: { accept: 'text/html' } });
    if (response.ok) isOutdated.value = !(await response.text()).includes(new URL(ownScriptUrl).pathname);
  } catch {
    // The check runs again after the next reconnect.
  }
}

// An upgrade ends a router's sessions, so check after each reconnect.
let sessions = 0;
effect(() => {
  if (link.value === 'up' && sessions++) void checkForNewRelease();
});

/** Whether an error is a browser's report that a chunk could not be loaded. */
export const isChunkLoadError = (error: unknown): boolean =>
  error instanceof TypeError && /module/i.test(error.message) && /import|load|fetch/i.test(error.message);
