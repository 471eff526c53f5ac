// How the pieces of this part read: lists to their end, and what stays current by a room's events.
import { useEffect, useState } from 'preact/hooks';
import type { ListThreadResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import type { EventJson } from '../../shared/news.ts';
import { messageOf } from '../room/open-room.ts';
import { call, roomOf, unwatch, type Watcher, watch } from '../session.ts';

const PAGE = 1000;
const MOST_PAGES = 20;

export interface Listed<Item> {
  /** Absent until they are read. */
  items?: Item[];
  /** Some are left out: their rooms are out of reach, or there are too many. */
  incomplete?: boolean;
  fault?: string;
}

/** `field` is where the answers of this method of MessageService have their items. */
export async function readList<Item>(method: string, field: string, body: object = {}): Promise<Listed<Item>> {
  type Answer = Record<string, Item[]> & { nextPageToken?: string; incomplete?: boolean };
  const items: Item[] = [];
  let [pageToken, incomplete] = ['', false];
  try {
    for (let pages = 0; pages < MOST_PAGES; pages++) {
      const page = await call<Answer>(`MessageService/${method}`, { ...body, pageSize: PAGE, pageToken });
      items.push(...(page[field] ?? []));
      incomplete ||= page.incomplete ?? false;
      pageToken = page.nextPageToken ?? '';
      if (!pageToken) return { items, incomplete };
    }
    return { items, incomplete: true };
  } catch (error) {
    return { fault: messageOf(error) };
  }
}

/** One reading follows the other, so no answer overtakes a newer one, and all changes that come meanwhile cost one more. */
export function inTurn(read: () => Promise<void>): () => Promise<void> {
  let [isReading, isStale] = [false, false];
  return async () => {
    isStale = true;
    if (isReading) return;
    isReading = true;
    while (isStale) {
      isStale = false;
      await read();
    }
    isReading = false;
  };
}

/** Tells of a room's events from now on, and calls `reset` where some were missed. Returns how to end that. */
export function followRoom(room: string, hear: (event: EventJson) => void, reset: () => void): () => void {
  const watcher: Watcher = {
    get heard() {
      // Of a room that the page does not know yet, nothing old is wanted.
      return roomOf(room).peek()?.head ?? Number.MAX_SAFE_INTEGER;
    },
    told(all) {
      for (const { event } of all) if (event) hear(event);
    },
    reset,
  };
  watch(room, watcher.heard, watcher);
  return () => unwatch(room, watcher);
}

/** Something about a message, read anew after each event of these kinds that is about it, and when it is erased. */
export function useAbout<Answer>(
  room: string,
  seq: string,
  kinds: string[],
  read: () => Promise<Answer>,
): Answer | undefined {
  const [answer, setAnswer] = useState<Answer>();
  useEffect(() => {
    const again = inTurn(async () => setAnswer(await read()));
    void again();
    const hear = ({ kind = '', targetSeq, goneSeqs }: EventJson): void => {
      if ((targetSeq === seq && kinds.includes(kind)) || goneSeqs?.includes(seq)) void again();
    };
    return followRoom(room, hear, again);
  }, [room, seq, roomOf(room).value?.members]);
  return answer;
}

/** A message as it reads now: undefined until that is known, null if it is gone or the reader may not see it. */
export function useMessage(room: string, seq: string): EventJson | null | undefined {
  return useAbout(room, seq, ['edit', 'redaction'], () =>
    call<ListThreadResponseJson>('MessageService/ListThread', { room, rootSeq: seq, pageSize: 1 }).then(
      ({ events = [] }) => events.find(event => event.seq === seq && event.text) ?? null,
      () => null,
    ),
  );
}
