// Prepares audit events for display.
import type { RecordDeedJson } from '../gen/hansard/v1/audit_pb.ts';

/** All shards are assumed to log the same audited access within this time. */
const SAME_ACCESS_MS = 10_000;
const DAY_S = 86_400;

/** Merges repeated events: an audited access to all rooms is logged once per shard, but shown as one row. */
export function withoutRepeats(events: readonly RecordDeedJson[]): RecordDeedJson[] {
  const keyOf = ({ kind, person, case: number, reason, what, room }: RecordDeedJson): string =>
    JSON.stringify([kind, person, number, reason, what, room]);
  return events.filter((event, at) => {
    const previous = events[at - 1];
    if (!previous || event.kind !== 'auditor_read' || keyOf(event) !== keyOf(previous)) return true;
    return Math.abs(Date.parse(event.time ?? '') - Date.parse(previous.time ?? '')) > SAME_ACCESS_MS;
  });
}

/** Replaces user ids with names in an event's description, and seconds with whole days. Other ids are kept. */
export function withNames(what: string, nameOf: (id: string) => string | undefined): string {
  return what
    .replace(/(?<!(?:room|scope|hold|group|erasure) )\b[\da-f]{32}\b/g, id => nameOf(id) ?? id)
    .replace(/\b([1-9]\d*) s$/, (all, seconds) => (seconds % DAY_S ? all : `${seconds / DAY_S} days`));
}
