// Chromium subscribes at Google alone. Here `PushManager` is replaced by one that subscribes at the stand-in, and DevTools hands what arrives
// there to the real service worker.
import type { BrowserContext } from 'playwright-core';
import type { Channel, PushService } from './service.ts';

export interface Shown {
  title: string;
  body: string;
  /** Where a tap leads. */
  data: string;
}

export interface Device {
  channel(): Channel | undefined;
  /** The notifications on its screen. */
  shown(): Promise<Shown[]>;
  /** Swipes them all away. */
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

/** Chromium forgets a notification that is shown while another tab lists them. So pages and lists take the lock that the service worker holds. */
function lockNotifications(): void {
  if (!isSecureContext) return;
  const { showNotification } = ServiceWorkerRegistration.prototype;
  ServiceWorkerRegistration.prototype.showNotification = async function (...given) {
    await navigator.locks.request('notify', () => showNotification.apply(this, given));
  };
}

/** It opens a tab of its own, which runs nothing of the client. */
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
    // The browser may be closed by now.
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
