// Decides which of the user's saved messages, scheduled messages, pending read confirmations and drafts the pages must
// reload after a sync.

import type { Update } from '../shared/messages.ts';

/** In the order of `SyncedRoom.listVersions`. */
const FLAGS = ['savedChanged', 'scheduledChanged', 'unacknowledgedChanged', 'draftsChanged'] as const;

/** The version that the pages have of each list: '' for an empty list, and absent if it is unknown. */
export type ListVersions = Partial<Record<(typeof FLAGS)[number], string | undefined>>;

/** Pages start with empty lists, so the first sync makes them read only those that have items. Drafts are stored. */
export const emptyLists = (): ListVersions => ({ savedChanged: '', scheduledChanged: '', unacknowledgedChanged: '' });

/** Updates `known` from the versions of all rooms, and returns the lists that differ. Without versions, all differ. */
export function changedLists(known: ListVersions, rooms?: (string[] | undefined)[]): Update {
  const update: Update = {};
  FLAGS.forEach((flag, index) => {
    const version = rooms
      ?.map(versions => versions?.[index])
      .filter(Number)
      .sort()
      .join();
    if (!rooms || version !== known[flag]) update[flag] = true;
    known[flag] = version;
  });
  return update;
}

/** Forgets the lists that changed between syncs, because they could change back while the client is offline. */
export function forgetChanged(known: ListVersions, update: Update): void {
  for (const flag of FLAGS) if (update[flag]) delete known[flag];
}
