// Notifications by the browser's own means, one a room, by one of the open tabs.

import type { ListThreadResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import { isQuiet } from '../model/quiet.ts';
import { plainText } from '../model/text.ts';
import type { EventJson, Room } from '../shared/news.ts';
import { isToReader } from './groups.ts';
import { reachOf } from './people.tsx';
import { preferences } from './preferences.ts';
import { titleOf } from './room/title.tsx';
import { go, route } from './route.ts';
import { call, learnPeople, me, notifyBy, personOf, roomOf } from './session.ts';
import { nameOf } from './ui/name.ts';

const LONGEST = 160;

export const canNotify = 'Notification' in window;

notifyBy(notify, takeBack);

function notify(events: EventJson[]): void {
  const { notify, quietFrom, quietTo } = preferences.peek();
  const isBusy = reachOf(personOf(me.peek()).peek(), undefined).word === 'busy';
  if (!canNotify || !notify || Notification.permission !== 'granted' || isBusy || isQuiet(quietFrom, quietTo)) return;
  for (const event of events) void consider(event);
}

async function consider(event: EventJson): Promise<void> {
  if ((await isWanted(event)) && !isBeforeTheEyes(event)) await show(event);
}

/** What is said to one person is news to them; in other rooms it is if it mentions them, unless they have chosen otherwise. */
export function notifyOf(room: Room | undefined): RoomNotifyJson {
  const { notify = 'ROOM_NOTIFY_UNSPECIFIED', peer } = room ?? {};
  if (notify !== 'ROOM_NOTIFY_UNSPECIFIED') return notify;
  return peer ? 'ROOM_NOTIFY_ALL' : 'ROOM_NOTIFY_MENTIONS';
}

async function isWanted(event: EventJson): Promise<boolean> {
  const wanted = notifyOf(roomOf(event.room ?? '').peek());
  if (wanted === 'ROOM_NOTIFY_ALL') return true;
  return wanted === 'ROOM_NOTIFY_MENTIONS' && ((await isToReader(event)) || (await isOwnThread(event)));
}

const THREAD_PAGE = 200;

/** Whether it answers the reader, or goes on in a thread in which they have written. */
async function isOwnThread({ room = '', threadSeq }: EventJson): Promise<boolean> {
  if (!threadSeq) return false;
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
  if (!personOf(sender).peek()) {
    const answer = await call<{ people: [] }>('PersonService/GetPeople', { ids: [sender] });
    learnPeople(answer.people);
  }
  const room = roomOf(id).peek();
  const who = nameOf(personOf(sender).peek());
  const title = room && !room.peer ? `${who} · ${titleOf(room)}` : who;
  const path = `/rooms/${id}`;
  const options = {
    body: (plainText(event.text ?? '') || (event.files ?? []).map(({ name }) => name).join(', ')).slice(0, LONGEST),
    // One of a room takes the place of the last one, and makes a sign as that did.
    tag: id,
    renotify: true,
    icon: '/icon.svg',
    data: path,
  };
  const registration = await navigator.serviceWorker?.getRegistration();
  if (registration?.active) return registration.showNotification(title, options);
  const notification = new Notification(title, options);
  shown.set(id, notification);
  notification.onclick = () => {
    window.focus();
    go(path);
    notification.close();
  };
}

/** By this page itself, where there is no service worker. */
const shown = new Map<string, Notification>();

/** What was read, here or on another device, needs no sign any more. */
async function takeBack(room: string): Promise<void> {
  shown.get(room)?.close();
  shown.delete(room);
  const registration = await navigator.serviceWorker?.getRegistration();
  for (const notification of (await registration?.getNotifications({ tag: room })) ?? []) notification.close();
}

// Somebody clicked on a notification of the service worker's.
navigator.serviceWorker?.addEventListener('message', ({ data }: MessageEvent<{ go?: string }>) => {
  if (data.go) go(data.go);
});
