// Converts a search query between the page's URL and the server request.
import type { SearchMessagesRequestJson } from '../gen/hansard/v1/search_pb.ts';

export interface Query {
  /** The search terms, including typed filters such as `from:ann`. */
  text: string;
  /** Sender ids. */
  from: string[];
  /** Room ids. */
  in: string[];
  /** The first and the last day, such as `2026-03-17`. Empty means unbounded. */
  since: string;
  until: string;
  /** Only messages that mention the current user. */
  toMe: boolean;
  withFile: boolean;
  /** Sort by relevance instead of by time. */
  best: boolean;
}

/**
 * Matches the words that become prefix terms: those of at least three letters. Shorter prefixes would match too much.
 */
const PREFIX_WORD = /^\p{L}[\p{L}\p{M}]{2,}$/u;
/** The server's limit on prefix terms in one search. */
const MAX_PREFIXES = 8;
/** A term ends at a space outside quotation marks. */
const TERM = /(?:["“”„‟«»][^"“”„‟«»]*["“”„‟«»]?|[^\s"“”„‟«»])+/gu;
const DAY = /^\d{4}-\d{2}-\d{2}$/;

export function readQuery(params: URLSearchParams): Query {
  const day = (name: string): string => (DAY.test(params.get(name) ?? '') ? (params.get(name) as string) : '');
  return {
    text: params.get('text') ?? '',
    from: params.getAll('from'),
    in: params.getAll('in'),
    since: day('since'),
    until: day('until'),
    toMe: params.has('to-me'),
    withFile: params.has('with-file'),
    best: params.has('best'),
  };
}

export function searchUrl({ text, from, in: rooms, since, until, toMe, withFile, best }: Query): string {
  const params = new URLSearchParams([
    ...(text ? [['text', text]] : []),
    ...from.map(id => ['from', id]),
    ...rooms.map(id => ['in', id]),
    ...(since ? [['since', since]] : []),
    ...(until ? [['until', until]] : []),
    ...(toMe ? [['to-me', '']] : []),
    ...(withFile ? [['with-file', '']] : []),
    ...(best ? [['best', '']] : []),
  ]);
  return params.size ? `/search?${params}` : '/search';
}

export function isBlank(query: Query): boolean {
  return searchUrl({ ...query, text: query.text.trim(), best: false }) === '/search';
}

export function requestOf(query: Query): SearchMessagesRequestJson {
  const { text, from, in: rooms, since, until, toMe, withFile, best } = query;
  return {
    // Put the filter first, so that an unclosed quotation mark cannot turn it into search text.
    text: (withFile ? `has:file ${text}` : text).trim(),
    senders: from,
    rooms,
    mentionsMe: toMe,
    order: best ? 'SEARCH_ORDER_BEST' : 'SEARCH_ORDER_NEWEST',
    utcOffsetMinutes: offsetFor(text),
    ...(since ? { after: startOfDay(since) } : {}),
    ...(until ? { before: startOfDay(until, 1) } : {}),
  };
}

/** Turns plain words into prefix terms, because users expect "mockup" to find "mockups". */
export function withPrefixTerms(text: string): string {
  if ((text.match(TERM)?.length ?? 0) > MAX_PREFIXES) return text;
  return text.replace(TERM, term => (PREFIX_WORD.test(term) ? `${term}*` : term));
}

/**
 * Returns the UTC offset in effect on the first typed date, or today. The server accepts one offset for all dates, and
 * daylight saving time depends on the date searched for.
 */
function offsetFor(text: string): number {
  const [, day] = /(?:^|\s)(?:on|after|before):(\d{4}(?:-\d\d?){0,2})(?!\S)/i.exec(text) ?? [];
  return -(day ? new Date(startOfDay(day)) : new Date()).getTimezoneOffset();
}

/** Returns the start of a day in local time, optionally some days later. */
function startOfDay(day: string, daysLater = 0): string {
  const [year = 0, month = 1, date = 1] = day.split('-').map(Number);
  return new Date(year, month - 1, date + daysLater).toISOString();
}

/** Formats a day as `YYYY-MM-DD`, as in the URL. */
export function dayText(time: Date): string {
  const two = (number: number): string => String(number).padStart(2, '0');
  return `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`;
}

export type Filter = 'from' | 'in' | 'has';

/** Returns the partially typed filter at the end of a text, such as `from:an`. */
export function partialFilter(text: string): { filter: Filter; prefix: string; rest: string } | undefined {
  const found = /(?:^|\s)(from|in|has):([^\s"]*)$/u.exec(text);
  if (!found) return undefined;
  const [, filter, prefix = ''] = found;
  return { filter: filter as Filter, prefix, rest: text.slice(0, found.index).trim() };
}
