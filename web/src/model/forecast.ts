// Forecasts storage size and cost over several years, with the same formulas as `hansard cluster forecast`.
import type { MeasureFilesResponseJson, ShardMeasuresJson } from '../gen/hansard/v1/cluster_pb.ts';

const YEAR_S = 365 * 86_400;
/** The size of a search index per entry. */
const INDEX_BYTES = 108;
/** The bytes that stay on each replica's disk for an archived entry. */
const ARCHIVED_BYTES = 10;
const GB = 1e9;

export interface Plan {
  years: number;
  /** The price per GB and month. */
  price: number;
  indexes: number;
  /** The number of full backups that are kept. */
  backups: number;
  /** The number of history stores, if history is archived. */
  stores: number;
}

export interface Part {
  name: 'record' | 'search' | 'archive' | 'files' | 'backups' | 'all';
  bytes: number;
  yearBytes: number;
  bytesAfter: number;
  cost: number;
}

/** Returns the length of the period over which growth was measured. */
export const measuredSeconds = (shards: readonly ShardMeasuresJson[]): number =>
  Math.max(0, ...shards.map(({ recentSeconds }) => Number(recentSeconds ?? 0)));

export const hasArchive = (shards: readonly ShardMeasuresJson[]): boolean => shards.some(({ archive }) => archive);

/** The current amount and the growth per year. */
type Amount = readonly [number, number];
const times = ([now, year]: Amount, factor: number): Amount => [now * factor, year * factor];
const sum = (all: readonly Amount[]): Amount => all.reduce(([a, b], [now, year]) => [a + now, b + year], [0, 0]);
const perYear = (recent = '0', seconds = 0): number => (Number(recent) / Math.max(1, seconds)) * YEAR_S;

/** Returns the storage use by purpose, and the total. `files` is the file store's usage, if known. */
export function forecast(
  shards: readonly ShardMeasuresJson[],
  files: MeasureFilesResponseJson | undefined,
  { years, price, indexes, backups, stores }: Plan,
): Part[] {
  const each = shards.map(shard => {
    const { entries = '0', recentEntries, recentSeconds = '0', bytes = '0', replicas = 0, archive } = shard;
    const added = perYear(recentEntries, Number(recentSeconds));
    // A shard that has archived entries is assumed to archive as many as it adds.
    const archived = Number(archive?.entries ?? 0);
    const onDisk = archived ? ARCHIVED_BYTES : Number(bytes) / Math.max(1, Number(entries));
    const inStore = archived ? Number(archive?.liveBytes ?? 0) / archived : 0;
    const count: Amount = [Number(entries), added];
    const once: Amount = [Number(bytes), added * onDisk];
    const store: Amount = [Number(archive?.storedBytes ?? 0), added * inStore];
    return { count, once, store, replicas };
  });
  const stored: Amount = [Number(files?.bytes ?? 0), perYear(files?.recentBytes, measuredSeconds(shards))];
  const parts: [Part['name'], Amount][] = [
    ['record', sum(each.map(({ once, replicas }) => times(once, replicas)))],
    ['search', times(sum(each.map(({ count }) => count)), INDEX_BYTES * indexes)],
    ['archive', times(sum(each.map(({ store }) => store)), stores)],
    ['files', stored],
    // Backups do not contain files. The file store is copied once, separately.
    ['backups', sum([...each.map(({ once }) => times(once, backups)), times(stored, Math.min(1, backups))])],
  ];
  parts.push(['all', sum(parts.map(([, amount]) => amount))]);
  return parts
    .filter(([name]) => files || name !== 'files')
    .filter(([name]) => hasArchive(shards) || name !== 'archive')
    .map(([name, [bytes, yearBytes]]) => {
      const bytesAfter = bytes + yearBytes * years;
      // Each month is billed for the size at that time, so the cost uses the average size.
      return { name, bytes, yearBytes, bytesAfter, cost: ((bytes + bytesAfter) / 2 / GB) * price * 12 * years };
    });
}
