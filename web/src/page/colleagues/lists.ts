// Loads complete lists from `PersonService`.
import type { CustomEmojiJson } from '../../gen/hansard/v1/person_pb.ts';
import { cachedList } from '../cached-list.ts';
import { readPages } from '../paging.ts';

const PAGE = 1000;

export const readAll = <Item>(method: string, field: string, body = {}): Promise<Item[]> =>
  readPages(`PersonService/${method}`, field, { ...body, pageSize: PAGE });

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
