// The service worker's part in Web Push. A push only says `messages`, `reminder` or `test`: who and what is asked of the company's router.
// The cache `push` is shared with page/push/subscription.ts, and has the page's words and what was shown already.
import type {
  ListSavedResponseJson,
  ListThreadResponseJson,
  ListUnreadResponseJson,
} from '../gen/hansard/v1/message_pb.ts';
import type { GetPeopleResponseJson } from '../gen/hansard/v1/person_pb.ts';
import type { ListNotificationsResponseJson, NotificationJson } from '../gen/hansard/v1/push_pb.ts';
import type { GetRoomResponseJson } from '../gen/hansard/v1/room_pb.ts';
import { type Options, raise, readCached, readSetup, registration, type Words } from './notifications.ts';
import { connect, type Router } from './router.ts';

/** `key` and `mark`: a room and a seq, or `reminder` and a time. */
type Found = Options & { key: string; mark: number };
type IsNew = (key: string, mark: number, time: number) => Promise<boolean>;
const MOST_ROOMS = 5;
const LONGEST_BODY = 160;

export async function onPush(kind = 'messages'): Promise<void> {
  const cache = await caches.open('push');
  const { words = {}, since = 0 } = await readSetup();
  if (kind === 'test') return raise({ body: words.test, data: '/settings' });
  let found: Found[];
  try {
    const router = await connect();
    await takeBackDeleted(router, words);
    const isNew: IsNew = async (key, mark, time) => time > since && mark > ((await readCached<number>(key)) ?? 0);
    // A push for messages may be about a reminder as well. One for a reminder comes in quiet hours too, and tells of no messages.
    const lists = [reminders(router, isNew, words), kind === 'reminder' ? [] : messages(router, isNew, words)];
    found = (await Promise.all(lists)).flat().filter(one => one !== undefined);
  } catch {
    return raise({ body: words[kind], data: kind === 'reminder' ? '/saved' : '/' });
  }
  for (const { key, mark, ...notification } of found) {
    await cache.put(`/${key}`, Response.json(mark));
    await raise(notification);
  }
  // Safari ends a subscription whose pushes show nothing.
  if (!found.length && (await registration.pushManager.getSubscription())?.endpoint.includes('.push.apple.com/')) {
    await raise({ body: words[kind], silent: true, renotify: false });
    for (const shown of await registration.getNotifications({ tag: 'push' })) shown.close();
  }
}

/** Takes the text out of notifications whose messages were deleted since. */
async function takeBackDeleted({ call }: Router, words: Words): Promise<void> {
  const check = async ({ data, tag, title, body }: Notification): Promise<void> => {
    const [, room, rootSeq] = /^\/rooms\/(\w+)\/(\d+)$/.exec(data) ?? [];
    if (!room || body === words.deleted) return;
    const { events } = await call<ListThreadResponseJson>('MessageService/ListThread', { room, rootSeq, pageSize: 1 });
    if (!events?.[0]?.text) await raise({ title, tag, data, body: words.deleted, silent: true, renotify: false });
  };
  await Promise.allSettled((await registration.getNotifications()).map(check));
}

async function messages({ call }: Router, isNew: IsNew, words: Words): Promise<(Found | undefined)[]> {
  const { notifications = [] } = await call<ListNotificationsResponseJson>('AccountService/ListNotifications', {
    pageSize: MOST_ROOMS,
  });
  const describe = async ({ room: id = '', event = {}, time = '' }: NotificationJson): Promise<Found | undefined> => {
    const mark = Number(event.seq);
    if (!(await isNew(id, mark, Date.parse(time)))) return undefined;
    const [{ room }, { people: [who = {}] = [] }, { unread }] = await Promise.all([
      call<GetRoomResponseJson>('RoomService/GetRoom', { room: id }),
      call<GetPeopleResponseJson>('PersonService/GetPeople', { ids: [event.sender] }),
      call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [id] }),
    ]);
    // Only the newest message is shown, which in a talk may be the least of several.
    const count = room?.peer || room?.groupTalk ? Number(unread?.[0]?.messages) : 0;
    const names = [who.name || who.userName || who.subject, room?.name, count > 1 && `${count} ${words.unread}`];
    const text = event.call
      ? (words.call ?? '')
      : plain(event.text) || (event.files ?? []).map(({ name }) => name).join(', ');
    return {
      key: id,
      mark,
      // With a mark that turns the direction of writing a name reads as another one.
      title: names
        .filter(Boolean)
        .join(' · ')
        .replace(/[\u202a-\u202e\u2066-\u2069]/g, ''),
      body: text.slice(0, LONGEST_BODY),
      tag: id,
      data: `/rooms/${id}/${event.seq}`,
      requireInteraction: event.call,
    };
  };
  return Promise.all(notifications.reverse().map(describe));
}

/** The reminder that came due last, if it is new. */
async function reminders({ call, now }: Router, isNew: IsNew, words: Words): Promise<Found[]> {
  const { messages = [] } = await call<ListSavedResponseJson>('MessageService/ListSaved', { pageSize: 1000 });
  const due = messages
    .map(saved => ({ ...saved, mark: Date.parse(saved.remindAt ?? '') }))
    .filter(({ mark }) => mark <= now);
  const [{ room, seq, event, mark = 0 } = {}] = due.sort((a, b) => b.mark - a.mark);
  if (!(await isNew('reminder', mark, mark))) return [];
  const body = plain(event?.text).slice(0, LONGEST_BODY);
  return [{ key: 'reminder', mark, title: words.reminder, body, tag: `${room}/${seq} ${mark}`, data: '/saved' }];
}

/** Without the commonest Markdown. The page's own parser would weigh on everybody's first visit. */
const plain = (text = ''): string =>
  text
    .slice(0, 10 * LONGEST_BODY)
    .replace(/\[([^\]]+)\]\(\S+\)/g, '$1')
    .replace(/^```.*|^> |\*\*|~~|`/gm, '')
    .trim();
