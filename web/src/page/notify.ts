// Notifications by the browser's own means, one a room, by one of the open tabs.

import { effect } from '@preact/signals';
import type { ListThreadResponseJson, ListUnreadResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import { isQuiet, isWeekend } from '../model/quiet.ts';
import { plainText } from '../model/text.ts';
import { type EventJson, isTalk, type Room } from '../shared/news.ts';
import { isToReader } from './groups.ts';
import { reachOf } from './people.tsx';
import { preferences } from './preferences.ts';
import { titleOf } from './room/title.tsx';
import { go, route } from './route.ts';
import { hasLevel3 } from './server.ts';
import { call, me, meet, notifyBy, personOf, roomOf } from './session.ts';
import { nameOf } from './ui/name.ts';
import { t } from './words.ts';

const LONGEST = 160;

export const canNotify = 'Notification' in window;
/** An iPhone notifies only of pages on its home screen. */
export const needsHomeScreen = !canNotify && 'standalone' in navigator && !navigator.standalone;

/** Where `localStorage` has this browser's subscription to Web Push. */
export const PUSH_KEY = 'hansard.push';
let push: Promise<typeof import('./push/subscription.ts') | undefined> | undefined;

/** Once the page has its words. Only browsers that notify, or did, load what keeps them subscribed. */
export function followPush(): void {
  effect(() => {
    if (preferences.value.notify || localStorage.getItem(PUSH_KEY))
      push ??= import('./push/subscription.ts').catch(() => undefined);
  });
}

/** Of a page and a push, the first one notifies. */
const isFirst = async (key: string, mark: number): Promise<boolean> =>
  (await push)?.claim(key, mark).catch(() => true) ?? true;

notifyBy(notify, takeBack);

const mayNotify = (): boolean => canNotify && preferences.peek().notify && Notification.permission === 'granted';

/** The reader has chosen its time, so neither quiet hours nor being busy hold it back. By its tag, those of several tabs are one. */
export async function notifyOfReminder(body: string, tag: string, remindAt: number): Promise<void> {
  if (mayNotify() && (await isFirst('reminder', remindAt)))
    await raise(t('reminder'), { body, tag, icon: '/icon-192.png', data: '/saved' });
}

/** Whether the reader is busy, or within their quiet times. */
export function wantsQuiet(): boolean {
  const { quietFrom, quietTo, quietWeekends } = preferences.peek();
  const isBusy = reachOf(personOf(me.peek()).peek(), undefined).word === 'busy';
  return isBusy || isQuiet(quietFrom, quietTo) || (quietWeekends && isWeekend());
}

function notify(events: EventJson[]): void {
  const isUrgent = ({ room = '', mentionAll }: EventJson) =>
    mentionAll && roomOf(room).peek()?.peer && preferences.peek().takesUrgent;
  for (const event of events) if (mayNotify() && (!wantsQuiet() || isUrgent(event))) void consider(event);
}

async function consider(event: EventJson): Promise<void> {
  if ((await isWanted(event)) && !isBeforeTheEyes(event)) await show(event);
}

/** What is said in a talk is news to its people; in other rooms it is if it mentions them, unless they have chosen otherwise. */
export function notifyOf(room: Room | undefined): RoomNotifyJson {
  const { notify = 'ROOM_NOTIFY_UNSPECIFIED' } = room ?? {};
  if (notify !== 'ROOM_NOTIFY_UNSPECIFIED') return notify;
  return room && isTalk(room) ? 'ROOM_NOTIFY_ALL' : 'ROOM_NOTIFY_MENTIONS';
}

async function isWanted(event: EventJson): Promise<boolean> {
  const wanted = notifyOf(roomOf(event.room ?? '').peek());
  if (wanted === 'ROOM_NOTIFY_ALL') return true;
  return wanted === 'ROOM_NOTIFY_MENTIONS' && ((await isToReader(event)) || (await isOwnThread(event)));
}

const THREAD_PAGE = 200;

/** Whether it answers the reader, or goes on in a thread in which they have written. */
async function isOwnThread({ room = '', seq = '', threadSeq }: EventJson): Promise<boolean> {
  if (!threadSeq) return false;
  if (hasLevel3.peek()) {
    const { unread } = await call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [room] });
    return unread?.[0]?.replySeqs?.includes(seq) ?? false;
  }
  const wanted = { room, rootSeq: threadSeq, pageSize: THREAD_PAGE };
  const { events = [] } = await call<ListThreadResponseJson>('MessageService/ListThread', wanted);
  return events.some(({ sender }) => sender === me.peek());
}

function isBeforeTheEyes(event: EventJson): boolean {
  return !document.hidden && document.hasFocus() && route()[1] === event.room;
}

async function show(event: EventJson): Promise<void> {
  const id = event.room ?? '';
  const sender = event.sender ?? '';
  const room = roomOf(id).peek();
  await meet([sender, ...(room?.peers ?? [])]);
  const who = nameOf(personOf(sender).peek());
  const title = room && !room.peer ? `${who} · ${titleOf(room)}` : who;
  const options = {
    body: event.call
      ? t('notify-call')
      : (plainText(event.text ?? '') || (event.files ?? []).map(({ name }) => name).join(', ')).slice(0, LONGEST),
    // One of a room takes the place of the last one, and makes a sign as that did.
    tag: id,
    renotify: true,
    icon: '/icon-192.png',
    data: event.threadSeq ? `/rooms/${id}/${event.seq}` : `/rooms/${id}`,
  };
  if (await isFirst(id, Number(event.seq))) await raise(title, options);
}

/** `data`: where a click on it leads. */
async function raise(title: string, options: NotificationOptions & { tag: string; data: string }): Promise<void> {
  const registration = await navigator.serviceWorker?.getRegistration();
  if (registration?.active) return registration.showNotification(title, options);
  const notification = new Notification(title, options);
  shown.set(options.tag, notification);
  notification.onclick = () => {
    window.focus();
    go(options.data);
    notification.close();
  };
}

/** By this page itself, where there is no service worker. */
const shown = new Map<string, Notification>();

/** What was read, here or on another device, needs no sign any more. */
export async function takeBack(tag: string): Promise<void> {
  shown.get(tag)?.close();
  shown.delete(tag);
  const registration = await navigator.serviceWorker?.getRegistration();
  for (const notification of (await registration?.getNotifications({ tag })) ?? []) notification.close();
}

// Somebody clicked on a notification of the service worker's.
navigator.serviceWorker?.addEventListener('message', ({ data }: MessageEvent<{ go?: string }>) => {
  if (data.go) go(data.go);
});
