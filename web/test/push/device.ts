// Chromium can only subscribe at Google's push service. This module replaces `PushManager` with a stub that subscribes
// at the mock service, and delivers its pushes to the real service worker through DevTools.
import type { BrowserContext } from 'playwright-core';
import type { Channel, PushService } from './service.ts';

export interface Shown {
  title: string;
  body: string;
  /** The path that a tap opens. */
  data: string;
}

export interface Device {
  channel(): Channel | undefined;
  /** Returns the notifications that are currently shown. */
  shown(): Promise<Shown[]>;
  /** Dismisses all notifications. */
  clear(): Promise<void>;
}

declare function pushVendor(act: string, key?: string): Promise<object | undefined>;

function replacePushManager(): void {
  if (!('PushManager' in window)) return;
  const wrap = (found?: object) =>
    found ? { ...found, toJSON: () => found, unsubscribe: () => pushVendor('unsubscribe') } : null;
  Object.assign(PushManager.prototype, {
    getSubscription: () => pushVendor('get').then(wrap),
    subscribe: ({ applicationServerKey }: { applicationServerKey: Uint8Array }) =>
      pushVendor('subscribe', btoa(String.fromCharCode(...applicationServerKey))).then(wrap),
  });
}

/**
 * Chromium loses a notification that is shown while another tab lists notifications. Showing and listing therefore take
 * the same lock as the service worker.
 */
function lockNotifications(): void {
  if (!isSecureContext) return;
  const { showNotification } = ServiceWorkerRegistration.prototype;
  ServiceWorkerRegistration.prototype.showNotification = async function (...given) {
    await navigator.locks.request('notify', () => showNotification.apply(this, given));
  };
}

/** Attaches a mock device to the browser context, through an extra tab that runs no client code. */
export async function attach(context: BrowserContext, origin: string, service: PushService): Promise<Device> {
  const tab = await context.newPage();
  await tab.goto(`${origin}/licences.txt`);
  const devtools = await context.newCDPSession(tab);
  let registrationId = '';
  devtools.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => {
    registrationId = registrations.find(({ scopeURL }) => scopeURL === `${origin}/`)?.registrationId ?? registrationId;
  });
  await devtools.send('ServiceWorker.enable');
  let channel: Channel | undefined;
  const deliver = (body: Buffer): void => {
    const push = { origin, registrationId, data: channel?.decrypt(body) ?? '' };
    // The browser may already be closed.
    devtools.send('ServiceWorker.deliverPushMessage', push).catch(() => undefined);
  };
  await context.exposeFunction('pushVendor', (act: string, key: string) => {
    if (act === 'subscribe') channel ??= service.subscribe(key).on('push', deliver);
    if (act === 'unsubscribe') {
      service.channels.delete(channel?.endpoint ?? '');
      channel = undefined;
    }
    return channel && { endpoint: channel.endpoint, keys: channel.keys };
  });
  await context.addInitScript(replacePushManager);
  await context.addInitScript(lockNotifications);
  const look = (closes: boolean): Promise<Shown[]> =>
    tab.evaluate(async closes => {
      const registration = await navigator.serviceWorker.getRegistration();
      const all: Notification[] = await navigator.locks.request('notify', () => registration?.getNotifications() ?? []);
      if (closes) for (const one of all) one.close();
      return all.map(({ title, body, data }) => ({ title, body, data }));
    }, closes);
  return { channel: () => channel, shown: () => look(false), clear: async () => void (await look(true)) };
}
