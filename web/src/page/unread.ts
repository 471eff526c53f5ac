// The reader's own marks beside the read mark, which hold on all devices: "unread from here", and which replies they have seen.

import { hasNews } from '../model/sidebar.ts';
import type { Room } from '../shared/news.ts';
import { tell } from './room/actions.ts';
import { hasLevel3 } from './server.ts';
import { request, roomOf, rooms } from './session.ts';

/** With seq 0 the mark is cleared. */
export function markUnread(room: string, seq: number): void {
  request('MessageService/MarkUnread', { room, seq: String(seq) }).catch(tell);
}

/** The reader has seen the replies of a thread up to a seq; with root 0, those of all threads. */
export function markRepliesRead(room: string, seq: number, root = 0): void {
  if (!hasLevel3.peek() && !roomOf(room).peek()?.replies?.length) return;
  // If it fails they stay new, which loses nothing.
  request('MessageService/MarkRepliesRead', { room, rootSeq: String(root), seq: String(seq) }).catch(() => undefined);
}

/** The reader has seen a message that may mention them, though not all before it. */
export const markMentionRead = (room: string, seq: number): Promise<unknown> =>
  request('MessageService/MarkMentionRead', { room, seq: String(seq) });

export async function markRoomRead({ id, head, marked }: Room): Promise<void> {
  markRepliesRead(id, head);
  if (marked) markUnread(id, 0);
  await request('MessageService/MarkRead', { room: id, seq: String(head) });
}

/** One after the other, as there may be hundreds. */
export async function markAllRead(): Promise<void> {
  const now = rooms.peek().flatMap(({ id }) => roomOf(id).peek() ?? []);
  for (const room of now.filter(room => hasNews(room) && !room.asOf)) await markRoomRead(room);
}
