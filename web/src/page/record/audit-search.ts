// The state of an auditor's last search. It covers every version of each message in their scopes, even if deleted.
import { signal } from '@preact/signals';
import type { LookJson, RecordHitJson, SearchRecordResponseJson } from '../../gen/hansard/v1/audit_pb.ts';
import { messageOf } from '../room/open-room.ts';
import { callOnce } from '../session.ts';
import { prefetchPeople } from './pages.ts';

const PAGE = 50;
/** A page may be empty without being the last. This is the maximum number of pages read to find a hit. */
const MAX_PAGES = 10;

export interface AuditQuery {
  text: string;
  /** The sender's id. Empty means any sender. */
  person: string;
  /** ISO 8601 times. Empty means unbounded. */
  from: string;
  until: string;
}

export interface AuditSearch {
  query: AuditQuery;
  hits: RecordHitJson[];
  /** The next page token. Empty after the last page. */
  next: string;
  /** The time up to which the index has been searched, in milliseconds. 0 if unknown. */
  until: number;
  state: 'looking' | 'found' | { refused: string };
}

export const auditSearch = signal<AuditSearch | undefined>(undefined);

export function clearAuditSearch(): void {
  auditSearch.value = undefined;
}

export function find(look: LookJson, query: AuditQuery): Promise<void> {
  return read(look, { query, hits: [], next: '', until: 0, state: 'looking' });
}

export function findMore(look: LookJson): void {
  const current = auditSearch.peek();
  if (current?.next) void read(look, { ...current, state: 'looking' });
}

async function read(look: LookJson, current: AuditSearch): Promise<void> {
  auditSearch.value = current;
  const { text, person, from, until } = current.query;
  const search = {
    text,
    ...(person ? { senders: [person] } : {}),
    ...(from ? { after: from } : {}),
    ...(until ? { before: until } : {}),
    utcOffsetMinutes: -new Date().getTimezoneOffset(),
    pageSize: PAGE,
  };
  const isSuperseded = (): boolean => auditSearch.peek()?.query !== current.query;
  const hits = [...current.hits];
  let pageToken = current.next;
  try {
    for (let page = 0; page < MAX_PAGES; page++) {
      const body = { look, search: { ...search, pageToken } };
      const response = await callOnce<SearchRecordResponseJson>('AuditService/SearchRecord', body);
      if (isSuperseded()) return;
      hits.push(...(response.hits ?? []));
      prefetchPeople(hits.map(({ entry }) => entry?.event?.sender));
      pageToken = response.nextPageToken ?? '';
      const searched = Date.parse(response.searchedUntil ?? '') || 0;
      auditSearch.value = { ...current, hits, next: pageToken, until: searched, state: 'found' };
      if (!pageToken || hits.length > current.hits.length) return;
    }
  } catch (error) {
    if (!isSuperseded()) auditSearch.value = { ...current, state: { refused: messageOf(error) } };
  }
}
