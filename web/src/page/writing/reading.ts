// Loading helpers for the writing tools: complete lists, and data that a room's events keep current.

import { useEffect, useState } from 'preact/hooks';
import type { ListThreadResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { isHistoryUnavailable } from '../../session/fault.ts';
import type { EventJson } from '../../shared/messages.ts';
import { messageOf } from '../room/open-room.ts';
import { call, roomOf, unwatch, type Watcher, watch } from '../session.ts';

const PAGE = 1000;
const MAX_PAGES = 20;

export interface Listed<Item> {
  /** Undefined until loaded. */
  items?: Item[];
  /** Some items are missing, because their rooms are unreachable or the list is too long. */
  incomplete?: boolean;
  fault?: string;
}

/** Fetches the pages of a `MessageService` list, and concatenates their `field` arrays. */
export async function readList<Item>(method: string, field: string, body: object = {}): Promise<Listed<Item>> {
  type ListPage = Record<string, Item[]> & { nextPageToken?: string; incomplete?: boolean };
  const items: Item[] = [];
  let [pageToken, incomplete] = ['', false];
  try {
    for (let pages = 0; pages < MAX_PAGES; pages++) {
      const page = await call<ListPage>(`MessageService/${method}`, { ...body, pageSize: PAGE, pageToken });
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

/** Wraps `read` so that calls run one at a time and responses stay in order. Calls during a run cause one more run. */
export function coalesced(read: () => Promise<void>): () => Promise<void> {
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

/** Subscribes to a room's new events, and calls `reset` if some were missed. Returns a function that unsubscribes. */
export function followRoom(room: string, onEvent: (event: EventJson) => void, reset: () => void): () => void {
  const watcher: Watcher = {
    get lastSeq() {
      // If the room is not known yet, request no past events.
      return roomOf(room).peek()?.head ?? Number.MAX_SAFE_INTEGER;
    },
    onEvents(all) {
      for (const { event } of all) if (event) onEvent(event);
    },
    reset,
  };
  watch(room, watcher.lastSeq, watcher);
  return () => unwatch(room, watcher);
}

/**
 * Loads data about a message. Reloads it after events of these kinds that target the message, and after its erasure.
 */
export function useMessageData<Result>(
  room: string,
  seq: string,
  kinds: string[],
  read: () => Promise<Result>,
): Result | undefined {
  const [result, setResult] = useState<Result>();
  useEffect(() => {
    const reload = coalesced(async () => setResult(await read()));
    void reload();
    const onEvent = ({ kind = '', targetSeq, goneSeqs }: EventJson): void => {
      if ((targetSeq === seq && kinds.includes(kind)) || goneSeqs?.includes(seq)) void reload();
    };
    return followRoom(room, onEvent, reload);
  }, [room, seq, roomOf(room).value?.members]);
  return result;
}

/**
 * Returns a message's current version: undefined while it is loading or in an unavailable archive, and null if it is
 * gone or the user may not see it.
 */
export function useMessage(room: string, seq: string): EventJson | null | undefined {
  return useMessageData(room, seq, ['edit', 'redaction'], () =>
    call<ListThreadResponseJson>('MessageService/ListThread', { room, rootSeq: seq, pageSize: 1 }).then(
      ({ events = [] }) => events.find(event => event.seq === seq && event.text) ?? null,
      (error: unknown) => (isHistoryUnavailable(error) ? undefined : null),
    ),
  );
}
