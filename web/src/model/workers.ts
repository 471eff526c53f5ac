// How the programs stand that work on the record: scanners, search indexes, schedules of backups and others.
import type { WorkerBacklogJson } from '../gen/hansard/v1/cluster_pb.ts';

export type WorkerKind = 'scan' | 'search' | 'backup' | 'files' | 'other';

export interface WorkerState {
  name: string;
  kind: WorkerKind;
  /** Since when it has had something to do and not gone on, if that is too long. */
  standsSince: number | undefined;
  /** When it last went on. */
  moved: number;
}

/** For how long work may wait: people wait for files and searches, and a full backup takes half an hour. */
const PATIENCE_S: Record<WorkerKind, number> = { scan: 120, search: 600, backup: 3600, files: 3600, other: 3600 };

/** Workers are known by how their names begin, unless somebody has called them otherwise. */
const kindOf = (name: string): WorkerKind =>
  (['scan', 'search', 'backup', 'files'] as const).find(kind => name.startsWith(kind)) ?? 'other';

export function statesOf(workers: readonly WorkerBacklogJson[], now: number): WorkerState[] {
  return workers.map(({ name = '', stillSeconds = '0', moved = '' }) => {
    const kind = kindOf(name);
    const standsSince = Number(stillSeconds) > PATIENCE_S[kind] ? now - Number(stillSeconds) * 1000 : undefined;
    return { name, kind, standsSince, moved: Date.parse(moved) };
  });
}
