// Finds where the unread messages begin in a room with imported history. That history is never unread, but any amount
// of it can follow the read mark.
import type { ListHistoryResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { EventJson } from '../shared/messages.ts';

const PAGE = 200;
/** The search ends this many pages before the newest entry. */
const MAX_PAGES = 10;

interface Search {
  me: string;
  room: { read: number; head: number; unread: number };
  /** The first page after the read mark. */
  following: ListHistoryResponseJson;
  read(part: { beforeSeq: string; pageSize: number }): Promise<ListHistoryResponseJson>;
}

/** Returns the seq before the first unread message, or the room's newest seq if none is found. */
export async function seqBeforeUnread({ me, room, following, read }: Search): Promise<number> {
  const isUnread = ({ kind, seq, sender, text, imported }: EventJson): boolean =>
    kind === 'message' && Number(seq) > room.read && sender !== me && Boolean(text) && !imported;
  const early = following.events?.find(isUnread);
  if (early) return Number(early.seq) - 1;
  const found: EventJson[] = [];
  let before = room.head + 1;
  for (let pages = 0; pages < MAX_PAGES && before > Number(following.toSeq) + 1; pages++) {
    const { events = [], fromSeq = '0' } = await read({ beforeSeq: String(before), pageSize: PAGE });
    found.unshift(...events.filter(isUnread));
    if (found.length >= room.unread) break;
    before = Number(fromSeq);
  }
  return found[0] ? Number(found[0].seq) - 1 : room.head;
}
