// The user's marks, shared by all devices: the read mark, "unread from here", and which replies they have seen.

import { addressedCount, hasUnread } from '../model/sidebar.ts';
import type { Room } from '../shared/messages.ts';
import { showError } from './room/actions.ts';
import { hasLevel3 } from './server.ts';
import { me, request, roomOf, rooms } from './session.ts';

/** The sessionStorage key of the latest read mark. The cached room list lags behind it, but is used after a reload. */
const SEEN_KEY = 'hansard.seen';

/** Returns the seq after which a room's messages are unread or marked as unread. */
export function unreadAfter(id: string): number | undefined {
  const room = roomOf(id).peek();
  if (!room) return undefined;
  const [place, seen] = sessionStorage.getItem(SEEN_KEY)?.split(' ') ?? [];
  const read = Math.max(room.read, place === me.peek() + id ? Number(seen) : 0);
  if (room.marked) return Math.min(room.marked - 1, room.unread ? read : room.head);
  return room.unread && read < room.head ? read : undefined;
}

export function markReadUpTo(room: string, seq: number): void {
  sessionStorage.setItem(SEEN_KEY, `${me.peek()}${room} ${seq}`);
  // If this fails, the next read mark covers it.
  request('MessageService/MarkRead', { room, seq: String(seq) }).catch(() => undefined);
}

/** Marks a room as unread from `seq`. 0 clears the mark. */
export function markUnread(room: string, seq: number): void {
  request('MessageService/MarkUnread', { room, seq: String(seq) }).catch(showError);
}

/** Marks a thread's replies as read up to `seq`. Root 0 means all threads. */
export function markRepliesRead(room: string, seq: number, root = 0): void {
  if (!hasLevel3.peek() && !roomOf(room).peek()?.replies?.length) return;
  // If this fails, the replies just stay unread.
  request('MessageService/MarkRepliesRead', { room, rootSeq: String(root), seq: String(seq) }).catch(() => undefined);
}

/** Marks a mention as read, without marking earlier messages as read. */
export const markMentionRead = (room: string, seq: number): Promise<unknown> =>
  request('MessageService/MarkMentionRead', { room, seq: String(seq) });

export async function markRoomRead({ id, head, marked }: Room): Promise<void> {
  markRepliesRead(id, head);
  if (marked) markUnread(id, 0);
  await request('MessageService/MarkRead', { room: id, seq: String(head) });
}

/** Marks rooms as read one at a time, because there may be hundreds. */
export async function markAllRead(): Promise<void> {
  const current = rooms.peek().flatMap(({ id }) => roomOf(id).peek() ?? []);
  for (const room of current.filter(room => (hasUnread(room) || addressedCount(room)) && !room.asOf))
    await markRoomRead(room);
}
