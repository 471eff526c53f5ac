// Helpers for loading the paged lists of `AuditService`.
import { call, personOf } from '../session.ts';

const PAGE = 1000;
/** Lists with more pages are truncated. */
const MAX_PAGES = 20;

/** Fetches the pages of a list, and concatenates their `field` arrays. */
export async function readAll<Item>(
  method: string,
  field: string,
  body: object = {},
  pageSize = PAGE,
): Promise<Item[]> {
  const all: Item[] = [];
  let pageToken = '';
  for (let page = 0; page < MAX_PAGES; page++) {
    type Page = { nextPageToken?: string } & Record<string, Item[] | undefined>;
    const response: Page = await call(`AuditService/${method}`, { ...body, pageSize, pageToken });
    all.push(...(response[field] ?? []));
    pageToken = response.nextPageToken ?? '';
    if (!pageToken) break;
  }
  return all;
}

/** Starts loading the names of users who are about to be shown. */
export function prefetchPeople(people: readonly (string | undefined)[]): void {
  for (const id of people) if (id) personOf(id);
}
