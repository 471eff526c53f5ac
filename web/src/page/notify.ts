// Browser notifications: at most one per room, shown by one of the open tabs.

import { effect } from '@preact/signals';
import { isQuiet, isWeekend } from '../model/quiet.ts';
import type { EventJson } from '../shared/messages.ts';
import { availabilityOf } from './people.tsx';
import { preferences } from './preferences.ts';
import { navigate } from './route.ts';
import { me, personOf, roomOf, setNotificationHandlers } from './session.ts';
import { t } from './words.ts';
import { loadExtras } from './writing/lazy.ts';

export const canNotify = 'Notification' in window;
/** iOS allows notifications only for pages that were added to the home screen. */
export const needsHomeScreen = !canNotify && 'standalone' in navigator && !navigator.standalone;

/** The localStorage key of this browser's Web Push subscription. */
export const PUSH_KEY = 'hansard.push';
let push: Promise<typeof import('./push/subscription.ts') | undefined> | undefined;

/** Loads the Web Push code if notifications are or were enabled. Call this after the translations have loaded. */
export function initPush(): void {
  effect(() => {
    if (preferences.value.notify || localStorage.getItem(PUSH_KEY))
      push ??= import('./push/subscription.ts').catch(() => undefined);
  });
}

/**
 * Claims a notification, so that the page and Web Push do not both show it. Resolves to false if a push already did.
 */
export const isFirst = async (key: string, mark: number): Promise<boolean> =>
  (await push)?.claim(key, mark).catch(() => true) ?? true;

setNotificationHandlers(notify, closeNotification);

const mayNotify = (): boolean => canNotify && preferences.peek().notify && Notification.permission === 'granted';

/** Shows a reminder, even in quiet hours or while busy, since the user chose its time. The tag deduplicates tabs. */
export async function notifyOfReminder(body: string, tag: string, remindAt: number): Promise<void> {
  if (mayNotify() && (await isFirst('reminder', remindAt)))
    await showNotification(t('reminder'), { body, tag, icon: '/icon-192.png', data: '/saved' });
}

/** Whether the user is busy or in quiet hours. */
export function wantsQuiet(): boolean {
  const { quietFrom, quietTo, quietWeekends } = preferences.peek();
  const isBusy = availabilityOf(personOf(me.peek()).peek(), undefined).word === 'busy';
  return isBusy || isQuiet(quietFrom, quietTo) || (quietWeekends && isWeekend());
}

function notify(events: EventJson[]): void {
  const isUrgent = ({ room = '', mentionAll }: EventJson) =>
    mentionAll && roomOf(room).peek()?.peer && preferences.peek().takesUrgent;
  for (const event of events)
    if (mayNotify() && (!wantsQuiet() || isUrgent(event)))
      loadExtras()
        .then(extras => extras.notifyIfWanted(event))
        .catch(() => undefined);
}

/** Shows a notification. `data` is the path that a click opens. */
export async function showNotification(
  title: string,
  options: NotificationOptions & { tag: string; data: string },
): Promise<void> {
  const registration = await navigator.serviceWorker?.getRegistration();
  if (registration?.active) return registration.showNotification(title, options);
  const notification = new Notification(title, options);
  shown.set(options.tag, notification);
  notification.onclick = () => {
    window.focus();
    navigate(options.data);
    notification.close();
  };
}

/** The notifications that the page showed itself, without a service worker. */
const shown = new Map<string, Notification>();

/** Closes a room's notification after the room was read on this or another device. */
export async function closeNotification(tag: string): Promise<void> {
  shown.get(tag)?.close();
  shown.delete(tag);
  const registration = await navigator.serviceWorker?.getRegistration();
  for (const notification of (await registration?.getNotifications({ tag })) ?? []) notification.close();
}

// The user clicked a notification of the service worker.
navigator.serviceWorker?.addEventListener('message', ({ data }: MessageEvent<{ go?: string }>) => {
  if (data.go) navigate(data.go);
});
