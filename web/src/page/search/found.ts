// The last search and its results. They are kept while the user views a hit, so that going back is instant.
import { effect, signal } from '@preact/signals';
import type { SearchHitJson, SearchMessagesResponseJson } from '../../gen/hansard/v1/search_pb.ts';
import { addressOf, isBlank, type Query, requestOf, widened } from '../../model/search.ts';
import { isPassing, Refused } from '../../session/fault.ts';
import { messageOf } from '../room/open-room.ts';
import { route } from '../route.ts';
import { callOnce, erased, isErased } from '../session.ts';

const PAGE = 30;
/** A page may be empty without being the last. This is the maximum number of pages read to find a hit. */
const MOST_PAGES = 10;
/** The retry delay while search is unavailable. */
const AGAIN_MS = 3000;
/** Repeating a search after this time fetches new results. */
const FRESH_MS = 10_000;

export interface Found {
  /** The query, as a URL. */
  address: string;
  /** `silent`: search is unavailable, and the request is being retried. */
  state: 'blank' | 'looking' | 'found' | 'silent' | { refused: string };
  /** The search text as sent to the server. */
  text: string;
  hits: SearchHitJson[];
  /** The next page token. Empty after the last page. */
  next: string;
  /** The time up to which the index has been searched, in milliseconds. 0 if unknown. */
  until: number;
  /** Some rooms were unreachable, so hits may be missing. */
  incomplete?: boolean;
  /** When the results arrived, in milliseconds. */
  time: number;
}

const NOTHING: Found = { address: '', state: 'blank', text: '', hits: [], next: '', until: 0, time: 0 };

export const found = signal(NOTHING);
/** The hit that the user opened, until they return to the results. */
export const opened = { path: '' };
let again: ReturnType<typeof setTimeout> | undefined;

effect(() => {
  if (!erased.value.length) return;
  const now = found.peek();
  found.value = { ...now, hits: now.hits.filter(({ event }) => !isErased(event?.room, event?.seq)) };
});

/** Starts a search. The previous results stay visible until the response arrives. */
export function look(query: Query): void {
  const address = addressOf(query);
  const { address: before, time } = found.peek();
  const isBack = opened.path !== '';
  opened.path = '';
  if (address === before && (isBack || Date.now() - time < FRESH_MS)) return;
  clearTimeout(again);
  // The index ranks only complete words, so a search by relevance first tries without prefix terms.
  const text = query.best ? query.text : widened(query.text);
  if (isBlank(query)) found.value = { ...NOTHING, address };
  else void read(query, { ...found.peek(), address, text, state: 'looking' });
}

/** Loads the next page of results. */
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
