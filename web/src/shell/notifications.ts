// Shows the service worker's notifications, using the translations that the page stored in the `push` cache.

// TypeScript cannot use the worker and DOM type libraries in the same program.
export const { registration } = globalThis as unknown as { registration: ServiceWorkerRegistration };

export type Translations = Record<string, string>;
export type Options = NotificationOptions & { title?: string; renotify?: boolean };

export const showNotification = ({ title = 'Hansard', ...options }: Options): Promise<void> =>
  registration.showNotification(title, {
    tag: 'push',
    data: '/',
    renotify: true,
    icon: '/icon-192.png',
    badge: '/badge.png',
    ...options,
  });

export const readCached = async <Value>(key: string): Promise<Value | undefined> =>
  (await caches.match(`/${key}`, { cacheName: 'push' }))?.json();

/** Returns an empty object if the browser has no push subscription. */
export const readSetup = async (): Promise<{ words?: Translations; since?: number }> =>
  (await readCached('setup')) ?? {};
