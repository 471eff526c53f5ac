// Reads pages of a room's or a thread's history.
import type {
  ListHistoryRequestJson,
  ListHistoryResponseJson,
  ListThreadResponseJson,
} from '../../gen/hansard/v1/message_pb.ts';
import { isHistoryUnavailable } from '../../session/fault.ts';
import { call } from '../session.ts';

export const PAGE = 100;
/** The number of entries initially loaded before the read position. They fill most windows. */
const CONTEXT = 60;
/** The staleness accepted when scrolling back, so that a nearby node can respond. */
const MAX_STALENESS = '5s';

type Page = ListHistoryResponseJson & { asOf?: string };

interface Place {
  id: string;
  /** The seq of the thread's root message, or 0 for the entire room. */
  root: number;
}

export async function readPage({ id, root }: Place, part: ListHistoryRequestJson): Promise<Page> {
  if (!root) return call('MessageService/ListHistory', { room: id, ...part });
  const body = { room: id, rootSeq: String(root), ...part };
  const page = await call<ListThreadResponseJson>('MessageService/ListThread', body);
  // The thread has no messages between this page and the requested seq, so extend the page's range up to that seq.
  return part.beforeSeq
    ? { ...page, fromSeq: page.fromSeq || String(root), toSeq: String(Number(part.beforeSeq) - 1) }
    : { ...page, fromSeq: String(Number(part.afterSeq) + 1) };
}

/** Reads the page before the loaded range. */
export async function readOlder(place: Place, { from, to }: { from: number; to: number }): Promise<Page> {
  const part = { beforeSeq: String(from), pageSize: PAGE };
  const near = place.root ? undefined : await readPage(place, { ...part, maxStaleness: MAX_STALENESS });
  // Read again if the stale page is older than the loaded events, because it could show messages that have since been
  // deleted.
  return near && Number(near.headSeq) >= to ? near : readPage(place, part);
}

/**
 * Reads the pages up to and after `start`. If a room's archived history is unavailable there, reads its newest page
 * instead, which may be empty. Also returns the seq at which the first page ends.
 */
export async function readAround(place: Place, start: number, head: number): Promise<[number, Page, Page?]> {
  try {
    const [older, newer] = await Promise.all([
      readPage(place, { beforeSeq: String(start + 1), pageSize: CONTEXT }),
      start < head ? readPage(place, { afterSeq: String(start), pageSize: PAGE }) : undefined,
    ]);
    return newer ? [start, older, newer] : [start, older];
  } catch (error) {
    if (place.root || !isHistoryUnavailable(error)) throw error;
    return start < head ? readAround(place, head, head) : [start, {}];
  }
}
