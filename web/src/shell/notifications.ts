// Notifications of the service worker, in the words that the page has left in the cache `push`.

// The types of workers and those of pages can't be in one program.
export const { registration } = globalThis as unknown as { registration: ServiceWorkerRegistration };

export type Words = Record<string, string>;
export type Options = NotificationOptions & { title?: string; renotify?: boolean };

export const raise = ({ title = 'Hansard', ...options }: Options): Promise<void> =>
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

/** Empty where the browser has not subscribed to pushes. */
export const readSetup = async (): Promise<{ words?: Words; since?: number }> => (await readCached('setup')) ?? {};
