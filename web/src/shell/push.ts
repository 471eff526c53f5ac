// Handles Web Push. A push contains only `messages`, `reminder` or `test`; the details are fetched from a router. The
// `push` cache, shared with page/push/subscription.ts, holds the translations and tracks what was already shown.
import type {
  ListSavedResponseJson,
  ListThreadResponseJson,
  ListUnreadResponseJson,
} from '../gen/hansard/v1/message_pb.ts';
import type { GetPeopleResponseJson } from '../gen/hansard/v1/person_pb.ts';
import type { ListNotificationsResponseJson, NotificationJson } from '../gen/hansard/v1/push_pb.ts';
import type { GetRoomResponseJson } from '../gen/hansard/v1/room_pb.ts';
import {
  type Options,
  readCached,
  readSetup,
  registration,
  showNotification,
  type Translations,
} from './notifications.ts';
import { connect, type Router } from './router.ts';

/** `key` and `mark` are a room id and a seq, or `reminder` and a time. */
type PendingNotification = Options & { key: string; mark: number };
type IsNew = (key: string, mark: number, time: number) => Promise<boolean>;
const MAX_ROOMS = 5;
const MAX_BODY_LENGTH = 160;

export async function onPush(kind = 'messages'): Promise<void> {
  const cache = await caches.open('push');
  const { words = {}, since = 0 } = await readSetup();
  if (kind === 'test') return showNotification({ body: words.test, data: '/settings' });
  let found: PendingNotification[];
  try {
    const router = await connect();
    await redactDeleted(router, words);
    const isNew: IsNew = async (key, mark, time) => time > since && mark > ((await readCached<number>(key)) ?? 0);
    // A `messages` push may also cover a reminder. A `reminder` push can arrive in quiet hours, so it shows no
    // messages.
    const lists = [reminders(router, isNew, words), kind === 'reminder' ? [] : messages(router, isNew, words)];
    found = (await Promise.all(lists)).flat().filter(notification => notification !== undefined);
  } catch {
    return showNotification({ body: words[kind], data: kind === 'reminder' ? '/saved' : '/' });
  }
  for (const { key, mark, ...notification } of found) {
    await cache.put(`/${key}`, Response.json(mark));
    await showNotification(notification);
  }
  // Safari cancels a subscription whose pushes show no notification.
  if (!found.length && (await registration.pushManager.getSubscription())?.endpoint.includes('.push.apple.com/')) {
    await showNotification({ body: words[kind], silent: true, renotify: false });
    for (const shown of await registration.getNotifications({ tag: 'push' })) shown.close();
  }
}

/** Removes the text from notifications whose messages have since been deleted. */
async function redactDeleted({ call }: Router, words: Translations): Promise<void> {
  const check = async ({ data, tag, title, body }: Notification): Promise<void> => {
    const [, room, rootSeq] = /^\/rooms\/(\w+)\/(\d+)$/.exec(data) ?? [];
    if (!room || body === words.deleted) return;
    const { events } = await call<ListThreadResponseJson>('MessageService/ListThread', { room, rootSeq, pageSize: 1 });
    if (!events?.[0]?.text)
      await showNotification({ title, tag, data, body: words.deleted, silent: true, renotify: false });
  };
  await Promise.allSettled((await registration.getNotifications()).map(check));
}

async function messages(
  { call }: Router,
  isNew: IsNew,
  words: Translations,
): Promise<(PendingNotification | undefined)[]> {
  const { notifications = [] } = await call<ListNotificationsResponseJson>('AccountService/ListNotifications', {
    pageSize: MAX_ROOMS,
  });
  const describe = async ({
    room: id = '',
    event = {},
    time = '',
  }: NotificationJson): Promise<PendingNotification | undefined> => {
    const mark = Number(event.seq);
    if (!(await isNew(id, mark, Date.parse(time)))) return undefined;
    const [{ room }, { people: [sender = {}] = [] }, { unread }] = await Promise.all([
      call<GetRoomResponseJson>('RoomService/GetRoom', { room: id }),
      call<GetPeopleResponseJson>('PersonService/GetPeople', { ids: [event.sender] }),
      call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [id] }),
    ]);
    // Only the newest message is shown, so add the unread count for a DM, where earlier messages may matter more.
    const count = room?.peer || room?.groupTalk ? Number(unread?.[0]?.messages) : 0;
    const name = sender.name || sender.userName || sender.subject;
    const names = [
      sender.bot ? `${name} (${words.bot ?? 'Bot'})` : name,
      room?.name,
      count > 1 && `${count} ${words.unread}`,
    ];
    const text = event.call
      ? (words.call ?? '')
      : plain(event.text) || (event.files ?? []).map(({ name }) => name).join(', ');
    return {
      key: id,
      mark,
      // Strip bidirectional control characters, which could make a name look like another name.
      title: names
        .filter(Boolean)
        .join(' · ')
        .replace(/[\u202a-\u202e\u2066-\u2069]/g, ''),
      body: text.slice(0, MAX_BODY_LENGTH),
      tag: id,
      data: `/rooms/${id}/${event.seq}`,
      requireInteraction: event.call,
    };
  };
  return Promise.all(notifications.reverse().map(describe));
}

/** Returns the most recently due reminder, unless it was already shown. */
async function reminders({ call, now }: Router, isNew: IsNew, words: Translations): Promise<PendingNotification[]> {
  const { messages = [] } = await call<ListSavedResponseJson>('MessageService/ListSaved', { pageSize: 1000 });
  const due = messages
    .map(saved => ({ ...saved, mark: Date.parse(saved.remindAt ?? '') }))
    .filter(({ mark }) => mark <= now);
  const [{ room, seq, event, mark = 0 } = {}] = due.sort((a, b) => b.mark - a.mark);
  if (!(await isNew('reminder', mark, mark))) return [];
  const body = plain(event?.text).slice(0, MAX_BODY_LENGTH);
  return [{ key: 'reminder', mark, title: words.reminder, body, tag: `${room}/${seq} ${mark}`, data: '/saved' }];
}

/** Strips the most common Markdown. Bundling the page's parser would make the first visit larger. */
const plain = (text = ''): string =>
  text
    .slice(0, 10 * MAX_BODY_LENGTH)
    .replace(/\[([^\]]+)\]\(\S+\)/g, '$1')
    .replace(/^```.*|^> |\*\*|~~|`/gm, '')
    .trim();
