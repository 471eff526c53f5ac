// The last search and its results. They are kept while the user views a hit, so that going back is instant.
import { effect, signal } from '@preact/signals';
import type { SearchHitJson, SearchMessagesResponseJson } from '../../gen/hansard/v1/search_pb.ts';
import { isBlank, type Query, requestOf, searchUrl, withPrefixTerms } from '../../model/search.ts';
import { isHistoryUnavailable, isRetryable, Refused } from '../../session/fault.ts';
import { messageOf } from '../room/open-room.ts';
import { route } from '../route.ts';
import { callOnce, erased, isErased } from '../session.ts';

const PAGE = 30;
/** A page may be empty without being the last. This is the maximum number of pages read to find a hit. */
const MAX_PAGES = 10;
/** The retry delay while search is unavailable. */
const RETRY_MS = 3000;
/** Repeating a search after this time fetches new results. */
const FRESH_MS = 10_000;

export interface SearchResults {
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
  /** In the state `silent`: only the hits in archived history are unavailable. */
  needsArchive?: boolean;
  /** When the results arrived, in milliseconds. */
  time: number;
}

const EMPTY: SearchResults = { address: '', state: 'blank', text: '', hits: [], next: '', until: 0, time: 0 };

export const searchResults = signal(EMPTY);
/** The hit that the user opened, until they return to the results. */
export const opened = { path: '' };
let retryTimer: ReturnType<typeof setTimeout> | undefined;

effect(() => {
  if (!erased.value.length) return;
  const current = searchResults.peek();
  searchResults.value = { ...current, hits: current.hits.filter(({ event }) => !isErased(event?.room, event?.seq)) };
});

/** Starts a search. The previous results stay visible until the response arrives. */
export function runSearch(query: Query): void {
  const address = searchUrl(query);
  const { address: before, time } = searchResults.peek();
  const isBack = opened.path !== '';
  opened.path = '';
  if (address === before && (isBack || Date.now() - time < FRESH_MS)) return;
  clearTimeout(retryTimer);
  // The index ranks only complete words, so a search by relevance first tries without prefix terms.
  const text = query.best ? query.text : withPrefixTerms(query.text);
  if (isBlank(query)) searchResults.value = { ...EMPTY, address };
  else void read(query, { ...searchResults.peek(), address, text, state: 'looking' });
}

export function repeatSearch(query: Query): void {
  void read(query, { ...searchResults.peek(), state: 'looking' });
}

export function loadMoreResults(query: Query): void {
  const current = searchResults.peek();
  if (current.next && current.state === 'found') void read(query, { ...current, state: 'looking' }, current.next);
}

async function read(query: Query, current: SearchResults, from = ''): Promise<void> {
  searchResults.value = current;
  const isCurrent = (): boolean => searchResults.peek().address === current.address;
  const hits: SearchHitJson[] = from ? [...current.hits] : [];
  const before = hits.length;
  let pageToken = from;
  let until = 0;
  let incomplete = Boolean(from && current.incomplete);
  try {
    for (let page = 0; page < MAX_PAGES; page++) {
      const body = { ...requestOf({ ...query, text: current.text }), pageSize: PAGE, pageToken };
      const response = await callOnce<SearchMessagesResponseJson>('SearchService/SearchMessages', body);
      if (!isCurrent()) return;
      hits.push(...(response.hits ?? []));
      pageToken = response.nextPageToken ?? '';
      until = Date.parse(response.searchedUntil ?? '') || 0;
      incomplete ||= response.incomplete ?? false;
      if (!pageToken || hits.length > before) break;
    }
    const wider = withPrefixTerms(current.text);
    if (!hits.length && wider !== current.text) return read(query, { ...current, text: wider });
    searchResults.value = { ...current, state: 'found', hits, next: pageToken, until, incomplete, time: Date.now() };
  } catch (error) {
    if (!isCurrent()) return;
    if (error instanceof Refused && isRetryable(error.fault)) {
      searchResults.value = { ...current, state: 'silent', needsArchive: isHistoryUnavailable(error) };
      retryTimer = setTimeout(() => {
        // Retries end when the user leaves the search page. Returning to it starts a new search.
        if (route()[0] !== 'search') searchResults.value = EMPTY;
        else if (isCurrent()) void read(query, searchResults.peek(), from);
      }, error.fault.after ?? RETRY_MS);
    } else {
      searchResults.value = { ...current, state: { refused: messageOf(error) }, hits: [], next: '' };
    }
  }
}
