// What the service worker does while no page is open. The build appends it to sw.js.
import { flush } from './outbox.ts';
import { onPush } from './push.ts';

declare function addEventListener(
  type: 'push' | 'sync' | 'message',
  hear: (event: { data?: { text(): string } | null; waitUntil(work: Promise<unknown>): void }) => void,
): void;

/** A page that says it is put away takes a moment to be gone, and may still get its message out. */
const LEAVING_MS = 2000;

/** One after the other, or two would show the same. */
const inTurn = (work: () => Promise<void>): Promise<unknown> => navigator.locks.request('notify', work);

addEventListener('push', event =>
  event.waitUntil(Promise.allSettled([inTurn(() => onPush(event.data?.text())), inTurn(flush)])),
);
addEventListener('sync', event => event.waitUntil(inTurn(flush)));
addEventListener('message', event =>
  event.waitUntil(new Promise(resolve => setTimeout(resolve, LEAVING_MS)).then(() => inTurn(flush))),
);
