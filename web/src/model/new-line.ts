// Places the "New" line in a message list.
import type { Entry } from './timeline.ts';

/**
 * Returns the index of the first row after the read mark that is another user's message and was not imported, or that
 * the user has `marked` as unread. Returns undefined if there is none, or if all rows are after the read mark, since the
 * first unread message may then be further up.
 */
export function firstNewIndex(
  rows: readonly Entry[],
  readUpTo: number | undefined,
  me: string,
  marked = 0,
): number | undefined {
  if (readUpTo === undefined || !rows[0] || rows[0].seq > readUpTo) return undefined;
  const index = rows.findIndex(
    ({ seq, redacted, event }) =>
      seq > readUpTo &&
      event.kind === 'message' &&
      ((event.sender !== me && !event.imported) || seq === marked) &&
      !redacted,
  );
  return index < 0 ? undefined : index;
}
