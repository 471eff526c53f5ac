// Hands unsent messages to the service worker, because phones kill pages in the background.
import { computed, effect } from '@preact/signals';
import { link, unsent } from '../session.ts';

let registration: (ServiceWorkerRegistration & { sync?: { register(tag: string): Promise<void> } }) | undefined;
void navigator.serviceWorker?.ready.then(ready => (registration = ready));

const isWaiting = computed(() => unsent.value.some(({ refused, seq }) => !refused && !seq));

/** Only Chromium has Background Sync, which wakes the service worker when the network is back. */
const sync = (): void => void registration?.sync?.register('outbox').catch(() => undefined);

effect(() => {
  if (isWaiting.value && link.value !== 'up') sync();
});

addEventListener('visibilitychange', () => {
  if (!document.hidden || !isWaiting.peek()) return;
  registration?.active?.postMessage('outbox');
  sync();
});
