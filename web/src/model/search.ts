// What somebody looks for, as the page's address has it, and as the server is asked for it.
import type { SearchMessagesRequestJson } from '../gen/hansard/v1/search_pb.ts';

export interface Query {
  /** Words, and whatever else people type, such as `from:ann`. */
  text: string;
  /** Ids of the people who said it. */
  from: string[];
  /** Ids of rooms. */
  in: string[];
  /** The first and the last day, `2026-03-17`; empty: any. */
  since: string;
  until: string;
  /** Only what mentions the reader. */
  toMe: boolean;
  /** Only messages with files. */
  withFile: boolean;
  /** What fits best comes first, and not the newest. */
  best: boolean;
}

/** Shorter words are the beginning of too many others. */
const WIDENED_WORD = /^\p{L}[\p{L}\p{M}]{2,}$/u;
/** The server takes so many beginnings of words in one search. */
const MOST_PREFIXES = 8;
/** What stands between spaces, unless those are in quotes. */
const TERM = /(?:["“”„‟«»][^"“”„‟«»]*["“”„‟«»]?|[^\s"“”„‟«»])+/gu;
const DAY = /^\d{4}-\d{2}-\d{2}$/;

export function readQuery(address: URLSearchParams): Query {
  const day = (name: string): string => (DAY.test(address.get(name) ?? '') ? (address.get(name) as string) : '');
  return {
    text: address.get('text') ?? '',
    from: address.getAll('from'),
    in: address.getAll('in'),
    since: day('since'),
    until: day('until'),
    toMe: address.has('to-me'),
    withFile: address.has('with-file'),
    best: address.has('best'),
  };
}

export function addressOf({ text, from, in: rooms, since, until, toMe, withFile, best }: Query): string {
  const address = new URLSearchParams([
    ...(text ? [['text', text]] : []),
    ...from.map(id => ['from', id]),
    ...rooms.map(id => ['in', id]),
    ...(since ? [['since', since]] : []),
    ...(until ? [['until', until]] : []),
    ...(toMe ? [['to-me', '']] : []),
    ...(withFile ? [['with-file', '']] : []),
    ...(best ? [['best', '']] : []),
  ]);
  return address.size ? `/search?${address}` : '/search';
}

/** Whether there is anything to look for. */
export function isBlank(query: Query): boolean {
  return addressOf({ ...query, text: query.text.trim(), best: false }) === '/search';
}

export function requestOf(query: Query): SearchMessagesRequestJson {
  const { text, from, in: rooms, since, until, toMe, withFile, best } = query;
  return {
    // The filter stands first, where no quote that is left open takes it for words.
    text: (withFile ? `has:file ${text}` : text).trim(),
    senders: from,
    rooms,
    mentionsMe: toMe,
    order: best ? 'SEARCH_ORDER_BEST' : 'SEARCH_ORDER_NEWEST',
    utcOffsetMinutes: offsetFor(text),
    ...(since ? { after: beginOf(since) } : {}),
    ...(until ? { before: beginOf(until, 1) } : {}),
  };
}

/** Has plain words also find those that begin with them, as people expect "mockup" to find "mockups". */
export function widened(text: string): string {
  if ((text.match(TERM)?.length ?? 0) > MOST_PREFIXES) return text;
  return text.replace(TERM, term => (WIDENED_WORD.test(term) ? `${term}*` : term));
}

/** The server takes one offset for all dates that are typed: that of the first, as a day in July has summer time in winter as well. */
function offsetFor(text: string): number {
  const [, day] = /(?:^|\s)(?:on|after|before):(\d{4}(?:-\d\d?){0,2})(?!\S)/i.exec(text) ?? [];
  return -(day ? new Date(beginOf(day)) : new Date()).getTimezoneOffset();
}

/** When a day begins where the reader is, or one so many days later. */
function beginOf(day: string, later = 0): string {
  const [year = 0, month = 1, date = 1] = day.split('-').map(Number);
  return new Date(year, month - 1, date + later).toISOString();
}

/** A day as the address has it. */
export function dayText(time: Date): string {
  const two = (number: number): string => String(number).padStart(2, '0');
  return `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`;
}

export type Filter = 'from' | 'in' | 'has';

/** The filter that somebody is about to write at the end of a text, such as `from:an`. */
export function wordOf(text: string): { filter: Filter; begin: string; rest: string } | undefined {
  const found = /(?:^|\s)(from|in|has):([^\s"]*)$/u.exec(text);
  if (!found) return undefined;
  const [, filter, begin = ''] = found;
  return { filter: filter as Filter, begin, rest: text.slice(0, found.index).trim() };
}
