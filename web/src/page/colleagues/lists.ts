// Loads complete lists from `PersonService`.
import type { CustomEmojiJson } from '../../gen/hansard/v1/person_pb.ts';
import { cachedList } from '../cached-list.ts';
import { call } from '../session.ts';

const PAGE = 1000;
const MAX_PAGES = 20;

/** Fetches the pages of a list, and concatenates their `field` arrays. */
export async function readAll<Item>(method: string, field: string, body = {}): Promise<Item[]> {
  type Page = Record<string, Item[]> & { nextPageToken?: string };
  const all: Item[] = [];
  let pageToken = '';
  for (let page = 0; page < MAX_PAGES; page++) {
    const response = await call<Page>(`PersonService/${method}`, { ...body, pageSize: PAGE, pageToken });
    all.push(...(response[field] ?? []));
    pageToken = response.nextPageToken ?? '';
    if (!pageToken) break;
  }
  return all;
}

/** Returns a loader for a cached list that is sorted by name. Passing true reloads the list. */
export function namedList<Item extends { name?: string }>(
  read: () => Promise<Item[]>,
): (reload?: boolean) => Promise<Item[]> {
  const sorted = async () => (await read()).sort(({ name: a = '' }, { name: b = '' }) => a.localeCompare(b));
  let list = cachedList(sorted);
  return reload => {
    if (reload) list = cachedList(sorted);
    return list();
  };
}

export const readCustomEmoji = namedList(() => readAll<CustomEmojiJson>('ListEmoji', 'emoji'));
