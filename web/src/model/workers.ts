// The status of the workers that process the audit log, such as scanners, search indexes and backup schedules.
import type { WorkerBacklogJson } from '../gen/hansard/v1/cluster_pb.ts';

export type WorkerKind = 'scan' | 'search' | 'backup' | 'files' | 'other';

export interface WorkerState {
  name: string;
  kind: WorkerKind;
  /** When the worker stopped making progress on pending work. Set only once it counts as stalled. */
  stalledSince: number | undefined;
  lastProgress: number;
}

/**
 * How long work may be pending before a worker counts as stalled. Users wait for scans and search results, whereas a
 * full backup takes half an hour.
 */
const STALL_SECONDS: Record<WorkerKind, number> = { scan: 120, search: 600, backup: 3600, files: 3600, other: 3600 };

/** Derives a worker's kind from the prefix of its name. Workers with custom names count as `other`. */
const kindOf = (name: string): WorkerKind =>
  (['scan', 'search', 'backup', 'files'] as const).find(kind => name.startsWith(kind)) ?? 'other';

export function statesOf(workers: readonly WorkerBacklogJson[], now: number): WorkerState[] {
  return workers.map(({ name = '', stillSeconds = '0', moved = '' }) => {
    const kind = kindOf(name);
    const stalledSince = Number(stillSeconds) > STALL_SECONDS[kind] ? now - Number(stillSeconds) * 1000 : undefined;
    return { name, kind, stalledSince, lastProgress: Date.parse(moved) };
  });
}
