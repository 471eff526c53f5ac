// What storage takes and costs over some years, reckoned as `hansard cluster forecast` does.
import type { MeasureFilesResponseJson, ShardMeasuresJson } from '../gen/hansard/v1/cluster_pb.ts';

const YEAR_S = 365 * 86_400;
/** Bytes of a search index for each entry. */
const INDEX_BYTES = 108;
const GB = 1e9;

export interface Plan {
  years: number;
  /** Of a GB in a month. */
  price: number;
  indexes: number;
  /** Full ones that are kept. */
  backups: number;
}

export interface Part {
  name: 'record' | 'search' | 'files' | 'backups' | 'all';
  bytes: number;
  yearBytes: number;
  bytesAfter: number;
  cost: number;
}

/** For how long growth was measured. */
export const measuredSeconds = (shards: readonly ShardMeasuresJson[]): number =>
  Math.max(0, ...shards.map(({ recentSeconds }) => Number(recentSeconds ?? 0)));

/** What there is now, and what a year adds. */
type Amount = readonly [number, number];
const times = ([now, year]: Amount, factor: number): Amount => [now * factor, year * factor];
const sum = (all: readonly Amount[]): Amount => all.reduce(([a, b], [now, year]) => [a + now, b + year], [0, 0]);
const inYear = (recent = '0', seconds = 0): number => (Number(recent) / Math.max(1, seconds)) * YEAR_S;

/** All that is stored, by purpose, and the sum. `files`: what is in their store, if that is known. */
export function forecast(
  shards: readonly ShardMeasuresJson[],
  files: MeasureFilesResponseJson | undefined,
  { years, price, indexes, backups }: Plan,
): Part[] {
  const each = shards.map(({ entries = '0', recentEntries, recentSeconds = '0', bytes = '0', replicas = 0 }) => {
    const count: Amount = [Number(entries), inYear(recentEntries, Number(recentSeconds))];
    return { count, once: times(count, Number(bytes) / Math.max(1, Number(entries))), replicas };
  });
  const stored: Amount = [Number(files?.bytes ?? 0), inYear(files?.recentBytes, measuredSeconds(shards))];
  const parts: [Part['name'], Amount][] = [
    ['record', sum(each.map(({ once, replicas }) => times(once, replicas)))],
    ['search', times(sum(each.map(({ count }) => count)), INDEX_BYTES * indexes)],
    ['files', stored],
    // Backups have no files: their store is copied once beside them.
    ['backups', sum([...each.map(({ once }) => times(once, backups)), times(stored, Math.min(1, backups))])],
  ];
  parts.push(['all', sum(parts.map(([, amount]) => amount))]);
  return parts
    .filter(([name]) => files || name !== 'files')
    .map(([name, [bytes, yearBytes]]) => {
      const bytesAfter = bytes + yearBytes * years;
      // Each month is paid by what there is then.
      return { name, bytes, yearBytes, bytesAfter, cost: ((bytes + bytesAfter) / 2 / GB) * price * 12 * years };
    });
}
