// The state of an auditor's last search. It covers every version of each message in their scopes, even if deleted.
import { signal } from '@preact/signals';
import type { LookJson, RecordHitJson, SearchRecordResponseJson } from '../../gen/hansard/v1/audit_pb.ts';
import { messageOf } from '../room/open-room.ts';
import { callOnce } from '../session.ts';
import { meet } from './pages.ts';

const PAGE = 50;
/** A page may be empty without being the last. This is the maximum number of pages read to find a hit. */
const MOST_PAGES = 10;

export interface Wanted {
  text: string;
  /** The sender's id. Empty means any sender. */
  person: string;
  /** ISO 8601 times. Empty means unbounded. */
  from: string;
  until: string;
}

export interface Finding {
  wanted: Wanted;
  hits: RecordHitJson[];
  /** The next page token. Empty after the last page. */
  next: string;
  /** The time up to which the index has been searched, in milliseconds. 0 if unknown. */
  until: number;
  state: 'looking' | 'found' | { refused: string };
}

export const finding = signal<Finding | undefined>(undefined);

export function endFinding(): void {
  finding.value = undefined;
}

export function find(look: LookJson, wanted: Wanted): Promise<void> {
  return read(look, { wanted, hits: [], next: '', until: 0, state: 'looking' });
}

/** Loads the next page of results. */
export function findMore(look: LookJson): void {
  const now = finding.peek();
  if (now?.next) void read(look, { ...now, state: 'looking' });
}

async function read(look: LookJson, now: Finding): Promise<void> {
  finding.value = now;
  const { text, person, from, until } = now.wanted;
  const search = {
    text,
    ...(person ? { senders: [person] } : {}),
    ...(from ? { after: from } : {}),
    ...(until ? { before: until } : {}),
    utcOffsetMinutes: -new Date().getTimezoneOffset(),
    pageSize: PAGE,
  };
  const isOver = (): boolean => finding.peek()?.wanted !== now.wanted;
  const hits = [...now.hits];
  let pageToken = now.next;
  try {
    for (let page = 0; page < MOST_PAGES; page++) {
      const body = { look, search: { ...search, pageToken } };
      const answer = await callOnce<SearchRecordResponseJson>('AuditService/SearchRecord', body);
      if (isOver()) return;
      hits.push(...(answer.hits ?? []));
      meet(hits.map(({ entry }) => entry?.event?.sender));
      pageToken = answer.nextPageToken ?? '';
      const searched = Date.parse(answer.searchedUntil ?? '') || 0;
      finding.value = { ...now, hits, next: pageToken, until: searched, state: 'found' };
      if (!pageToken || hits.length > now.hits.length) return;
    }
  } catch (error) {
    if (!isOver()) finding.value = { ...now, state: { refused: messageOf(error) } };
  }
}
