// Loads the threads that the user follows, and reloads them when they change.
import { useSignalEffect } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { FollowedThreadJson, ListFollowedThreadsResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import type { EventJson } from '../../shared/messages.ts';
import { messageOf } from '../room/open-room.ts';
import { call, erased, isErased, threadChanges, unreadInInbox, unwatch, type Watcher, watch } from '../session.ts';

const PAGE = 50;
/** The pages that one step reads to find threads that match the filter. The user must then click to continue. */
const MAX_PAGES = 20;
/** Each load queries all shards, so changes in quick succession share one load. */
const PAUSE_MS = 500;

interface Followed {
  /** Undefined until loaded. */
  threads?: FollowedThreadJson[] | undefined;
  hasMore?: boolean;
  isIncomplete?: boolean;
  fault?: string;
}

export const unreadIn = ({ thread }: FollowedThreadJson): number => Number(thread?.unread ?? 0);
export const keyOf = ({ room, thread }: FollowedThreadJson): string => `${room}/${thread?.seq}`;

async function read(steps: number, onlyUnread: boolean): Promise<Followed> {
  const found = new Map<string, FollowedThreadJson>();
  let isIncomplete = false;
  let pageToken = '';
  let pages = 0;
  do {
    const page = await call<ListFollowedThreadsResponseJson>('MessageService/ListFollowedThreads', {
      pageSize: PAGE,
      pageToken,
    });
    // Earlier releases also list threads in which every message is deleted or erased.
    const threads = (page.threads ?? []).filter(
      ({ root, last, thread }) => root?.text || last || Number(thread?.replies),
    );
    for (const thread of threads) if (!onlyUnread || unreadIn(thread)) found.set(keyOf(thread), thread);
    isIncomplete ||= page.incomplete ?? false;
    pageToken = page.nextPageToken ?? '';
  } while (pageToken && found.size < steps * PAGE && ++pages < steps * MAX_PAGES);
  return { threads: [...found.values()], hasMore: pageToken !== '', isIncomplete };
}

export function reloadThreads(): void {
  threadChanges.value++;
}

/** Loads the newest threads. Each step adds about a page of them. */
export function useFollowed(steps: number, onlyUnread: boolean): Followed {
  const [followed, setFollowed] = useState<Followed>({});
  const queue = useRef(Promise.resolve());
  useEffect(() => {
    let isCurrent = true;
    // Loads run one at a time, and of the waiting loads only the last runs.
    queue.current = queue.current.then(async () => {
      if (!isCurrent) return;
      setFollowed(await read(steps, onlyUnread).catch(error => ({ fault: messageOf(error) })));
      await new Promise(resolve => setTimeout(resolve, PAUSE_MS));
    });
    return () => {
      isCurrent = false;
    };
  }, [steps, onlyUnread, threadChanges.value, unreadInInbox()]);
  useSignalEffect(() => {
    if (!erased.value.length) return;
    const isKept = ({ room, root, last }: FollowedThreadJson): boolean =>
      !isErased(room, root?.seq) && !isErased(room, last?.seq);
    setFollowed(current => ({ ...current, threads: current.threads?.filter(isKept) }));
    queueMicrotask(reloadThreads);
  });
  useChangesOf(followed.threads ?? []);
  return followed;
}

/** Whether an event may affect a thread. A deletion does not name its message's thread, so it always counts. */
const concerns = (event: EventJson, { room, thread, last }: FollowedThreadJson): boolean =>
  event.room === room &&
  (event.kind === 'redaction' ||
    (event.kind === 'message' && event.threadSeq === thread?.seq) ||
    (event.kind === 'edit' && [thread?.seq, last?.seq].includes(event.targetSeq)));

/** Watches the threads' rooms, because edits, deletions and the user's own replies do not change any unread count. */
function useChangesOf(threads: FollowedThreadJson[]): void {
  const latest = useRef(threads);
  latest.current = threads;
  const ids = [...new Set(threads.map(({ room = '' }) => room))].sort();
  useEffect(() => {
    const watcher: Watcher = {
      // Do not request past events.
      lastSeq: Number.POSITIVE_INFINITY,
      onEvents: items => {
        if (items.some(({ event }) => event && latest.current.some(thread => concerns(event, thread)))) reloadThreads();
      },
      reset: reloadThreads,
    };
    for (const id of ids) watch(id, watcher.lastSeq, watcher);
    return () => {
      for (const id of ids) unwatch(id, watcher);
    };
  }, [ids.join()]);
}
