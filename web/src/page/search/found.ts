// What was looked for last and what was found: it stays while one reads a hit in its room, and is there at once when one comes back.
import { effect, signal } from '@preact/signals';
import type { SearchHitJson, SearchMessagesResponseJson } from '../../gen/hansard/v1/search_pb.ts';
import { addressOf, isBlank, type Query, requestOf, widened } from '../../model/search.ts';
import { isPassing, Refused } from '../../session/fault.ts';
import { messageOf } from '../room/open-room.ts';
import { route } from '../route.ts';
import { callOnce, erased, isErased } from '../session.ts';

const PAGE = 30;
/** A page may be empty and yet not be the last: so many are read for one that has something. */
const MOST_PAGES = 10;
/** How soon it is asked again, where no search answers. */
const AGAIN_MS = 3000;
/** The same words find something new after such a while. */
const FRESH_MS = 10_000;

export interface Found {
  /** What was looked for, as an address. */
  address: string;
  /** `silent`: no search answers now, and it is tried again. */
  state: 'blank' | 'looking' | 'found' | 'silent' | { refused: string };
  /** The text as the server is asked for it. */
  text: string;
  hits: SearchHitJson[];
  /** For what follows; empty at the end. */
  next: string;
  /** Up to when all has been searched, milliseconds; 0 if nobody said. */
  until: number;
  /** Some rooms were unreachable, so hits may be missing. */
  incomplete?: boolean;
  /** When it was found, milliseconds. */
  time: number;
}

const NOTHING: Found = { address: '', state: 'blank', text: '', hits: [], next: '', until: 0, time: 0 };

export const found = signal(NOTHING);
/** The hit that somebody opened, until they come back. */
export const opened = { path: '' };
let again: ReturnType<typeof setTimeout> | undefined;

effect(() => {
  if (!erased.value.length) return;
  const now = found.peek();
  found.value = { ...now, hits: now.hits.filter(({ event }) => !isErased(event?.room, event?.seq)) };
});

/** Looks for something else than before; what was found stands until there is an answer. */
export function look(query: Query): void {
  const address = addressOf(query);
  const { address: before, time } = found.peek();
  const isBack = opened.path !== '';
  opened.path = '';
  if (address === before && (isBack || Date.now() - time < FRESH_MS)) return;
  clearTimeout(again);
  // The index ranks whole words only, so the best matches are sought among those first.
  const text = query.best ? query.text : widened(query.text);
  if (isBlank(query)) found.value = { ...NOTHING, address };
  else void read(query, { ...found.peek(), address, text, state: 'looking' });
}

/** Reads on where the list ends. */
export function lookOn(query: Query): void {
  const now = found.peek();
  if (now.next && now.state === 'found') void read(query, { ...now, state: 'looking' }, now.next);
}

async function read(query: Query, now: Found, from = ''): Promise<void> {
  found.value = now;
  const isWanted = (): boolean => found.peek().address === now.address;
  const hits: SearchHitJson[] = from ? [...now.hits] : [];
  const before = hits.length;
  let pageToken = from;
  let until = 0;
  let incomplete = Boolean(from && now.incomplete);
  try {
    for (let page = 0; page < MOST_PAGES; page++) {
      const wanted = { ...requestOf({ ...query, text: now.text }), pageSize: PAGE, pageToken };
      const answer = await callOnce<SearchMessagesResponseJson>('SearchService/SearchMessages', wanted);
      if (!isWanted()) return;
      hits.push(...(answer.hits ?? []));
      pageToken = answer.nextPageToken ?? '';
      until = Date.parse(answer.searchedUntil ?? '') || 0;
      incomplete ||= answer.incomplete ?? false;
      if (!pageToken || hits.length > before) break;
    }
    const wider = widened(now.text);
    if (!hits.length && wider !== now.text) return read(query, { ...now, text: wider });
    found.value = { ...now, state: 'found', hits, next: pageToken, until, incomplete, time: Date.now() };
  } catch (error) {
    if (!isWanted()) return;
    if (error instanceof Refused && isPassing(error.fault)) {
      found.value = { ...now, state: 'silent' };
      again = setTimeout(() => {
        // Retries end when the user leaves the search page. Returning to it starts a new search.
        if (route()[0] !== 'search') found.value = NOTHING;
        else if (isWanted()) void read(query, found.peek(), from);
      }, error.fault.after ?? AGAIN_MS);
    } else {
      found.value = { ...now, state: { refused: messageOf(error) }, hits: [], next: '' };
    }
  }
}
