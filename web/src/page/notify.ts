// Browser notifications: at most one per room, shown by one of the open tabs.

import { effect } from '@preact/signals';
import type { ListThreadResponseJson, ListUnreadResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import { isQuiet, isWeekend } from '../model/quiet.ts';
import { plainText } from '../model/text.ts';
import { type EventJson, isDm, type Room } from '../shared/messages.ts';
import { mentionsCurrentUser } from './groups.ts';
import { availabilityOf } from './people.tsx';
import { preferences } from './preferences.ts';
import { titleOf } from './room/title.tsx';
import { navigate, route } from './route.ts';
import { hasLevel3 } from './server.ts';
import { call, loadPeople, me, personOf, roomOf, setNotificationHandlers } from './session.ts';
import { markedNameOf } from './ui/avatar.tsx';
import { t } from './words.ts';

const MAX_BODY_LENGTH = 160;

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
const isFirst = async (key: string, mark: number): Promise<boolean> =>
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
  for (const event of events) if (mayNotify() && (!wantsQuiet() || isUrgent(event))) void notifyIfWanted(event);
}

async function notifyIfWanted(event: EventJson): Promise<void> {
  if ((await shouldNotify(event)) && !isInView(event)) await show(event);
}

/** Returns a room's notification setting. The default is all messages in DMs, and only mentions in other rooms. */
export function notifyOf(room: Room | undefined): RoomNotifyJson {
  const { notify = 'ROOM_NOTIFY_UNSPECIFIED' } = room ?? {};
  if (notify !== 'ROOM_NOTIFY_UNSPECIFIED') return notify;
  return room && isDm(room) ? 'ROOM_NOTIFY_ALL' : 'ROOM_NOTIFY_MENTIONS';
}

async function shouldNotify(event: EventJson): Promise<boolean> {
  const setting = notifyOf(roomOf(event.room ?? '').peek());
  if (setting === 'ROOM_NOTIFY_ALL') return true;
  return setting === 'ROOM_NOTIFY_MENTIONS' && ((await mentionsCurrentUser(event)) || (await isOwnThread(event)));
}

const THREAD_PAGE = 200;

/** Whether the event replies to the current user, or to a thread in which they have written. */
async function isOwnThread({ room = '', seq = '', threadSeq }: EventJson): Promise<boolean> {
  if (!threadSeq) return false;
  if (hasLevel3.peek()) {
    const { unread } = await call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [room] });
    return unread?.[0]?.replySeqs?.includes(seq) ?? false;
  }
  const body = { room, rootSeq: threadSeq, pageSize: THREAD_PAGE };
  const { events = [] } = await call<ListThreadResponseJson>('MessageService/ListThread', body);
  return events.some(({ sender }) => sender === me.peek());
}

function isInView(event: EventJson): boolean {
  return !document.hidden && document.hasFocus() && route()[1] === event.room;
}

async function show(event: EventJson): Promise<void> {
  const id = event.room ?? '';
  const sender = event.sender ?? '';
  const room = roomOf(id).peek();
  await loadPeople([sender, ...(room?.peers ?? [])]);
  const senderName = markedNameOf(personOf(sender).peek());
  const title = room && !room.peer ? `${senderName} · ${titleOf(room)}` : senderName;
  const options = {
    body: event.call
      ? t('notify-call')
      : (plainText(event.text ?? '') || (event.files ?? []).map(({ name }) => name).join(', ')).slice(
          0,
          MAX_BODY_LENGTH,
        ),
    // A notification replaces the room's previous notification, and alerts again.
    tag: id,
    renotify: true,
    icon: '/icon-192.png',
    data: event.threadSeq ? `/rooms/${id}/${event.seq}` : `/rooms/${id}`,
  };
  if (await isFirst(id, Number(event.seq))) await showNotification(title, options);
}

/** Shows a notification. `data` is the path that a click opens. */
async function showNotification(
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
