// Decides which of the user's own lists the pages must read again after a sync.

import type { News } from '../shared/news.ts';

/** In the order of `SyncedRoom.listVersions`. */
const FLAGS = ['savedChanged', 'scheduledChanged', 'unacknowledgedChanged'] as const;

/** The version that the pages have of each list: '' for an empty list, and absent if it is unknown. */
export type ListVersions = Partial<Record<(typeof FLAGS)[number], string | undefined>>;

/** Updates `known` from the versions of all rooms, and returns the lists that differ. Without versions, all differ. */
export function changedLists(known: ListVersions, rooms?: (string[] | undefined)[]): News {
  const news: News = {};
  FLAGS.forEach((flag, index) => {
    const version = rooms
      ?.map(versions => versions?.[index])
      .filter(Number)
      .sort()
      .join();
    if (!rooms || version !== known[flag]) news[flag] = true;
    known[flag] = version;
  });
  return news;
}

/** Forgets the lists that changed between syncs, because they could change back while the client is offline. */
export function forgetChanged(known: ListVersions, news: News): void {
  for (const flag of FLAGS) if (news[flag]) delete known[flag];
}
