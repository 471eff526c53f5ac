// Handles Web Push. A push contains only `messages`, `reminder`, `test` or `signed-out`; the details are fetched from a
// router. The `push` cache, shared with page/push, holds the translations and tracks what was already shown.

import type {
  ListSavedResponseJson,
  ListThreadResponseJson,
  ListUnreadResponseJson,
} from '../gen/hansard/v1/message_pb.ts';
import type { GetPeopleResponseJson } from '../gen/hansard/v1/person_pb.ts';
import type { ListNotificationsResponseJson, NotificationJson } from '../gen/hansard/v1/push_pb.ts';
import type { GetRoomResponseJson } from '../gen/hansard/v1/room_pb.ts';
import { handleOf } from '../model/person-name.ts';
import { TEST_RECEIVED, TEST_SHOWN } from '../shared/push-test.ts';
import {
  closeNotifications,
  isPageVisible,
  type Options,
  readCached,
  readSetup,
  registration,
  showNotification,
  type Translations,
  writeCached,
} from './notifications.ts';
import { type MayNotify, readQuietRules } from './quiet.ts';
import { connect, type Router } from './router.ts';

/** `key` and `mark` are a room id and a seq, or `reminder` and a time. */
type PendingNotification = Options & { key: string; mark: number };
/** What a list has that is new. It is `incomplete` while some shards are unreachable. */
type Missed = { found: PendingNotification[]; incomplete?: boolean };
type IsNew = (key: string, mark: number, time: number) => Promise<boolean>;
/** The number of rooms, and of reminders, that one push describes. One more notification stands for the rest. */
const MAX_DESCRIBED = 5;
const MAX_BODY_LENGTH = 160;
/** The tag of the notification for a push that has nothing new. */
const IDLE = 'idle';

export async function onPush(kind = 'messages'): Promise<void> {
  const { words = {} } = await readSetup();
  // Each kind has its own tag, so that it does not replace another.
  const generic = { tag: kind, body: words[kind], data: { reminder: '/saved', test: '/settings' }[kind] ?? '/' };
  if (kind === 'test') {
    // page/push/test.ts reads how far the test came.
    await writeCached(kind, TEST_RECEIVED);
    await showNotification(generic);
    await writeCached(kind, TEST_SHOWN);
    return void (await showMissed());
  }
  try {
    if (await showMissed(kind === 'messages')) return;
  } catch {
    return showNotification(generic);
  }
  // Browsers penalise or cancel a subscription whose pushes show nothing. Safari does so even if a page is visible.
  const isSafari = (await registration.pushManager.getSubscription())?.endpoint.includes('.push.apple.com/');
  if (!isSafari && (await isPageVisible())) return;
  const repeated = (await registration.getNotifications()).findLast(({ tag }) => tag !== 'unsent');
  const { title, tag, body, data, requireInteraction }: Options = repeated ?? { tag: IDLE, body: words.idle };
  await showNotification({ title, tag, body, data, requireInteraction, silent: true, renotify: false });
}

/**
 * Shows all that this device has not shown yet, and returns whether there was any. Some services keep only the last
 * push for an offline device, so every push stands for the earlier ones of all kinds. `isAwake` means that the push
 * worker has already applied the user's quiet hours. Throws if there may be more than it could read.
 */
export async function showMissed(isAwake = false): Promise<boolean> {
  const { words = {}, since = 0 } = await readSetup();
  const router = await connect();
  await redactDeleted(router, words);
  const isNew: IsNew = async (key, mark, time) => time > since && mark > ((await readCached<number>(key)) ?? 0);
  const mayNotify = isAwake ? () => true : await readQuietRules(router);
  const lists = await Promise.all([reminders(router, isNew, words), messages(router, isNew, mayNotify, words)]);
  const found = lists.flatMap(list => list.found);
  for (const { key, mark, ...notification } of found) {
    await showNotification(notification);
    await writeCached(key, mark);
    await closeNotifications(IDLE);
  }
  if (lists.some(list => list.incomplete)) throw new Error('some rooms are unreachable');
  return found.length > 0;
}

/** Removes the text from notifications whose messages have since been deleted. */
async function redactDeleted({ call }: Router, words: Translations): Promise<void> {
  const check = async ({ data, tag, title, body }: Notification): Promise<void> => {
    const [, room, rootSeq] = /^\/rooms\/(\w+)\/(\d+)$/.exec(data) ?? [];
    if (!room || body === words.deleted) return;
    const { events = [] } = await call<ListThreadResponseJson>('MessageService/ListThread', {
      room,
      rootSeq,
      pageSize: 1,
    });
    const [{ text, files, call: isCall } = {}] = events;
    if (!text && !files && !isCall)
      await showNotification({ title, tag, data, body: words.deleted, silent: true, renotify: false });
  };
  await Promise.allSettled((await registration.getNotifications()).map(check));
}

async function messages({ call }: Router, isNew: IsNew, mayNotify: MayNotify, words: Translations): Promise<Missed> {
  const { notifications = [], incomplete } = await call<ListNotificationsResponseJson>(
    'AccountService/ListNotifications',
    {},
  );
  const missed: NotificationJson[] = [];
  for (const found of notifications) {
    const { room = '', event = {}, time = '' } = found;
    if (!(await isNew(room, Number(event.seq), Date.parse(time)))) continue;
    const isUrgent = event.mentionAll && (await call<GetRoomResponseJson>('RoomService/GetRoom', { room })).room?.peer;
    if (mayNotify(Date.parse(time), !!isUrgent)) missed.push(found);
  }
  const describe = async (
    { room: id = '', event = {} }: NotificationJson,
    at: number,
  ): Promise<PendingNotification> => {
    const mark = Number(event.seq);
    if (at >= MAX_DESCRIBED) return { key: id, mark, tag: 'messages', body: words.messages, renotify: false };
    const [{ room }, { people: [sender = {}] = [] }, { unread }] = await Promise.all([
      call<GetRoomResponseJson>('RoomService/GetRoom', { room: id }),
      call<GetPeopleResponseJson>('PersonService/GetPeople', { ids: [event.sender] }),
      call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [id] }),
    ]);
    // Only the newest message is shown, so add the unread count for a DM, where earlier messages may matter more.
    const count = room?.peer || room?.groupTalk ? Number(unread?.[0]?.messages) : 0;
    const name = sender.name || handleOf(sender);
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
  return { found: (await Promise.all(missed.map(describe))).reverse(), incomplete };
}

/** Returns the due reminders that were not shown yet, oldest first. */
async function reminders({ call, now }: Router, isNew: IsNew, words: Translations): Promise<Missed> {
  const { messages = [], incomplete } = await call<ListSavedResponseJson>('MessageService/ListSaved', {
    pageSize: 1000,
  });
  const due: PendingNotification[] = [];
  for (const { room, seq, event, remindAt = '' } of messages) {
    const mark = Date.parse(remindAt);
    // An incomplete list may lack an earlier reminder, so it must not advance the mark that all reminders share.
    const ownKey = `reminder/${mark}`;
    if (!(mark <= now && (await isNew('reminder', mark, mark)) && (await isNew(ownKey, mark, mark)))) continue;
    const details =
      due.length < MAX_DESCRIBED
        ? { tag: `${room}/${seq} ${mark}`, body: plain(event?.text).slice(0, MAX_BODY_LENGTH) }
        : { tag: 'reminder', renotify: false };
    due.push({ key: incomplete ? ownKey : 'reminder', mark, title: words.reminder, data: '/saved', ...details });
  }
  return { found: due.sort((a, b) => a.mark - b.mark), incomplete };
}

/** Strips the most common Markdown. Bundling the page's parser would make the first visit larger. */
const plain = (text = ''): string =>
  text
    .slice(0, 10 * MAX_BODY_LENGTH)
    .replace(/\[([^\]]+)\]\(\S+\)/g, '$1')
    .replace(/^```.*|^> |\*\*|~~|`/gm, '')
    .trim();
