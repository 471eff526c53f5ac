// What was done with the record, as people read it.
import type { RecordDeedJson } from '../gen/hansard/v1/audit_pb.ts';

/** Within what time all shards note a look at all of them. */
const TOGETHER_MS = 10_000;
const DAY_S = 86_400;

/** A look at all rooms is an entry for each shard, and one row here. */
export function withoutRepeats(deeds: readonly RecordDeedJson[]): RecordDeedJson[] {
  const said = ({ kind, person, case: number, reason, what, room }: RecordDeedJson): string =>
    JSON.stringify([kind, person, number, reason, what, room]);
  return deeds.filter((deed, at) => {
    const before = deeds[at - 1];
    if (!before || deed.kind !== 'auditor_read' || said(deed) !== said(before)) return true;
    return Math.abs(Date.parse(deed.time ?? '') - Date.parse(before.time ?? '')) > TOGETHER_MS;
  });
}

/** What a deed says, with the names of people, and long times in days. Ids of rooms, scopes and holds stay. */
export function withNames(what: string, nameOf: (id: string) => string | undefined): string {
  return what
    .replace(/(?<!(?:room|scope|hold|group|erasure) )\b[\da-f]{32}\b/g, id => nameOf(id) ?? id)
    .replace(/\b([1-9]\d*) s$/, (all, seconds) => (seconds % DAY_S ? all : `${seconds / DAY_S} days`));
}
