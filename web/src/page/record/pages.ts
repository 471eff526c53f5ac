// Helpers for loading the paged lists of `AuditService`.
import { call, personOf } from '../session.ts';

const PAGE = 1000;
/** Longer lists are truncated. */
const MOST_PAGES = 20;

/** Fetches the pages of a list, and concatenates their `field` arrays. */
export async function readAll<Item>(
  method: string,
  field: string,
  wanted: object = {},
  pageSize = PAGE,
): Promise<Item[]> {
  const all: Item[] = [];
  let pageToken = '';
  for (let page = 0; page < MOST_PAGES; page++) {
    type Page = { nextPageToken?: string } & Record<string, Item[] | undefined>;
    const answer: Page = await call(`AuditService/${method}`, { ...wanted, pageSize, pageToken });
    all.push(...(answer[field] ?? []));
    pageToken = answer.nextPageToken ?? '';
    if (!pageToken) break;
  }
  return all;
}

/** Starts loading the names of users who are about to be shown. */
export function meet(people: readonly (string | undefined)[]): void {
  for (const id of people) if (id) personOf(id);
}
