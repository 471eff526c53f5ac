// Derives health problems from the cluster status.
import type { GetClusterStatusResponseJson, NodeJson, ShardJson } from '../../gen/hansard/v1/cluster_pb.ts';
import { formatSize } from '../../model/size.ts';

/** A larger clock offset is reported. Above 10 s, a node stops leading shards. */
const MAX_CLOCK_OFFSET_MS = 1000;
/** Less free space is reported. Below 0.5 GB, a node stops accepting messages. */
const MIN_DISK_BYTES = 5e9;

/** A Fluent message id and its arguments. */
export type Problem = [string, Record<string, string | number>?];

export interface Health {
  /** The worst state that applies. */
  state: 'bad' | 'caution' | 'good';
  problems: Problem[];
  /** Findings that may be intended. They are not counted in the sidebar. */
  warnings: Problem[];
}

export function healthOf(problems: Problem[], warnings: Problem[]): Health {
  return { state: problems.length ? 'bad' : warnings.length ? 'caution' : 'good', problems, warnings };
}

export const nodesOf = ({ nodes = [] }: GetClusterStatusResponseJson): NodeJson[] =>
  nodes.filter(({ state }) => state !== 'NODE_STATE_DECOMMISSIONED');

export function problemsOf(status: GetClusterStatusResponseJson): Problem[] {
  const { shards = [], unconfirmed } = status;
  const nodes = nodesOf(status);
  const leaderless = shards.filter(({ leader = '0' }) => leader === '0').map(nameOfShard);
  const behind = shards.filter(({ replicas = [] }) => replicas.some(({ lacks = '0' }) => lacks !== '0'));
  const releases = new Set(nodes.map(({ release }) => release).filter(Boolean));
  const found: Problem[] = [];
  if (unconfirmed) found.push(['worry-unconfirmed']);
  for (const { reachable, name = '' } of nodes) if (!reachable) found.push(['worry-away', { name }]);
  if (leaderless.length) found.push(['worry-leaderless', { shards: leaderless.join(', ') }]);
  if (behind.length) found.push(['worry-behind', { shards: behind.map(nameOfShard).join(', ') }]);
  for (const { name = '', clockAheadMs = '0', diskFree, archiveProblem } of nodes) {
    if (Math.abs(Number(clockAheadMs)) > MAX_CLOCK_OFFSET_MS)
      found.push(['worry-clock', { name, seconds: Number(clockAheadMs) / 1000 }]);
    if (diskFree && Number(diskFree) < MIN_DISK_BYTES)
      found.push(['worry-disk', { name, size: formatSize(Number(diskFree)) }]);
    if (archiveProblem) found.push(['worry-archive', { name, why: archiveProblem }]);
  }
  if (releases.size > 1) found.push(['worry-releases', { releases: [...releases].join(', ') }]);
  if (status.doubtedTime) found.push(['worry-time']);
  return found;
}

const nameOfShard = ({ name = '' }: ShardJson): string => name;
