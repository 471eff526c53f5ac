// Pending work and health problems for operators and records officers. The sidebar shows their count on every page.
import { computed, effect, signal } from '@preact/signals';
import type { QuarantinedFileJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { GetBacklogResponseJson, GetClusterStatusResponseJson } from '../../gen/hansard/v1/cluster_pb.ts';
import type { StoppedSendingJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { SearchMessagesResponseJson } from '../../gen/hansard/v1/search_pb.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { statesOf, type WorkerKind } from '../../model/workers.ts';
import { isRetryable, Refused } from '../../session/fault.ts';
import { clusterNow } from '../../shared/clock.ts';
import { SLOW_POLL_MS, whileActive } from '../activity.ts';
import {
  approvalRequests,
  contactRequests,
  loadApprovalRequests,
  loadContactRequests,
  pendingCount,
} from '../approvals.ts';
import { readPages } from '../paging.ts';
import { route } from '../route.ts';
import { canSearch, isOfficer, isOperator, maxFileBytes } from '../server.ts';
import { callOnce, link, me } from '../session.ts';
import { healthOf, type Problem, problemsOf } from './problems.ts';

const POLL_MS = 60_000;
/** A search index that lags by more than this is reported as a problem. */
const MAX_INDEX_LAG_MS = 600_000;
/** A quarantined file counts as pending work for this long after its verdict. */
const PENDING_FILE_MS = 7 * 86_400_000;

export const stopped = signal<StoppedSendingJson[]>([]);
/** Quarantined files that a records officer may release. */
export const quarantinedFiles = signal<QuarantinedFileJson[]>([]);
/** The cluster's last known status. Undefined until loaded. */
export const clusterStatus = signal<GetClusterStatusResponseJson | undefined>(undefined);
const hasStatusFailed = signal(false);
const search = signal<Problem[]>([]);
const hasBacklogFailed = signal(false);
/** The backlog of reviewers and workers. Undefined until loaded. */
export const backlog = signal<GetBacklogResponseJson | undefined>(undefined);
export const workers = computed(() => statesOf(backlog.value?.workers ?? [], clusterNow()));
/** Problems of workers and search. Search is probed directly, because an index may be current and still not respond. */
const serviceProblems = computed(() => [
  ...search.value,
  ...workers.value.flatMap(({ kind, name, stalledSince }): Problem[] =>
    stalledSince && !(kind === 'search' && search.value.length)
      ? [['worry-worker', { kind, name, time: dayAndTimeOf(stalledSince) }]]
      : [],
  ),
]);
/** The expected workers that have never reported. A company may choose not to run them, so they are only warnings. */
export const missingWorkers = computed(() => {
  const expected: WorkerKind[] = ['backup'];
  if (maxFileBytes.value) expected.push('scan');
  if (canSearch.value) expected.push('search');
  return backlog.value ? expected.filter(kind => !workers.value.some(worker => worker.kind === kind)) : [];
});

/** The overall state that every operator page shows. Undefined until the first responses have arrived. */
export const health = computed(() => {
  const status = clusterStatus.value;
  const awaitsBacklog = isOfficer.value && !backlog.value && !hasBacklogFailed.value;
  const failed: Problem[] = hasStatusFailed.value || hasBacklogFailed.value ? [['worry-status']] : [];
  const problems = [...failed, ...(status ? problemsOf(status) : []), ...serviceProblems.value];
  if (!problems.length && (!status || awaitsBacklog)) return undefined;
  return healthOf(
    problems,
    missingWorkers.value.map(kind => ['worry-missing', { kind }]),
  );
});

export async function readStopped(): Promise<void> {
  stopped.value = await readPages('OperatorService/ListStopped', 'stopped', {});
}

async function readFiles(): Promise<void> {
  const files = await readPages<QuarantinedFileJson>('AuditService/ListQuarantine', 'files', { pageSize: 1000 });
  const since = clusterNow() - PENDING_FILE_MS;
  quarantinedFiles.value = files.filter(
    ({ verdict, judged = '' }) => verdict?.state !== 'FILE_STATE_INFECTED' && Date.parse(judged) > since,
  );
}

let isReadingCluster = false;

/** Reloads the cluster's status. A failure is reported as a problem until a later call succeeds. */
export async function readCluster(): Promise<void> {
  if (isReadingCluster) return;
  isReadingCluster = true;
  try {
    clusterStatus.value = await callOnce<GetClusterStatusResponseJson>('ClusterService/GetClusterStatus', {});
    hasStatusFailed.value = false;
  } catch {
    // The page already reports a lost connection.
    hasStatusFailed.value = link.peek() === 'up';
  }
  isReadingCluster = false;
}

async function readBacklog(): Promise<void> {
  try {
    backlog.value = await callOnce<GetBacklogResponseJson>('ClusterService/GetBacklog', {});
    hasBacklogFailed.value = false;
  } catch {
    hasBacklogFailed.value = link.peek() === 'up';
  }
}

async function readSearch(): Promise<void> {
  try {
    // A probe that matches no message.
    const probe = { pageSize: 1, before: '1970-01-02T00:00:00Z' };
    const { searchedUntil } = await callOnce<SearchMessagesResponseJson>('SearchService/SearchMessages', probe);
    const until = Date.parse(searchedUntil ?? '');
    search.value =
      until < clusterNow() - MAX_INDEX_LAG_MS ? [['worry-search-behind', { time: dayAndTimeOf(until) }]] : [];
  } catch (error) {
    // A cluster without a search index is not reported.
    search.value = error instanceof Refused && isRetryable(error.fault) ? [['worry-search']] : [];
  }
}

/** Refreshes the data whose queries are not written to the audit log. */
export function readHealth(): void {
  void readCluster();
  if (!isOfficer.peek()) return;
  void readBacklog();
  void readSearch();
}

/** Repeats the calls that have failed, so that a short outage is not reported until the next poll. */
export function retryHealth(): void {
  if (hasStatusFailed.peek() || !clusterStatus.peek()) void readCluster();
  if (hasBacklogFailed.peek()) void readBacklog();
}

/** The time and item count of the last poll whose queries are written to the audit log. All tabs share it. */
interface AuditedPoll {
  person: string;
  at: number;
  waits: number;
}

const KEY = 'hansard.looked';
const NO_POLL: AuditedPoll = { person: '', at: 0, waits: 0 };
const lastPoll = signal(NO_POLL);
/** Whether this tab has polled itself, and so has the details and not only the count. */
const hasPolled = signal(false);

function loadLastPoll(): AuditedPoll {
  try {
    const last = JSON.parse(localStorage.getItem(KEY) ?? '{}') as AuditedPoll;
    return last.person === me.peek() ? last : NO_POLL;
  } catch {
    return NO_POLL;
  }
}

/** Refreshes the data whose queries are written to the audit log. */
export async function pollAudited(): Promise<void> {
  // Store the time first, so that other tabs do not poll too.
  savePoll({ ...lastPoll.peek(), person: me.peek(), at: Date.now() });
  await Promise.allSettled([isOperator.peek() && readStopped(), readFiles(), loadContactRequests()]);
  hasPolled.value = true;
}

function savePoll(poll: AuditedPoll): void {
  lastPoll.value = poll;
  try {
    localStorage.setItem(KEY, JSON.stringify(poll));
  } catch {
    // If the disk is full, each tab polls separately.
  }
}

function refresh(): void {
  // Other users also load this module, with the contacts page.
  if (!isOfficer.peek()) return;
  readHealth();
  lastPoll.value = loadLastPoll();
  if (Date.now() - lastPoll.peek().at > SLOW_POLL_MS) void pollAudited();
}

whileActive(POLL_MS, refresh);
// Without user input, refresh only while an operator page is visible.
setInterval(() => {
  if (document.hidden || !isOfficer.peek() || !['waits', 'cluster', 'people', 'rules'].includes(route()[0] ?? ''))
    return;
  loadApprovalRequests();
  refresh();
}, POLL_MS);
effect(() => {
  const found = contactRequests.value.length + stopped.value.length + quarantinedFiles.value.length;
  if (hasPolled.value && found !== lastPoll.peek().waits) savePoll({ ...lastPoll.peek(), waits: found });
});
effect(() => {
  const held = Number(backlog.value?.held?.messages ?? 0);
  const problems = health.value?.problems.length ?? 0;
  pendingCount.value = approvalRequests.value.length + problems + lastPoll.value.waits + held;
});
