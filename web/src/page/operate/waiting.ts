// Pending work and health problems for operators and records officers. The sidebar shows their count on every page.
import { computed, effect, signal } from '@preact/signals';
import type { ListQuarantineResponseJson, QuarantinedFileJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { GetBacklogResponseJson, GetClusterStatusResponseJson } from '../../gen/hansard/v1/cluster_pb.ts';
import type { ListStoppedResponseJson, StoppedSendingJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { SearchMessagesResponseJson } from '../../gen/hansard/v1/search_pb.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { statesOf } from '../../model/workers.ts';
import { isPassing, Refused } from '../../session/fault.ts';
import { clusterNow } from '../../shared/clock.ts';
import { SELDOM_MS, whileActive } from '../activity.ts';
import { acts, contactAsks, readActs, readContactAsks, waiting } from '../acts.ts';
import { route } from '../route.ts';
import { isOfficer, isOperator } from '../server.ts';
import { call, callOnce, me } from '../session.ts';
import { type Worry, worriesOf } from './worries.ts';

const EVERY_MS = 60_000;
const MOST_PAGES = 20;
/** A search index that lags by more than this is reported as a problem. */
const BEHIND_MS = 600_000;
/** A quarantined file counts as pending for only this long. */
const NEWS_MS = 7 * 86_400_000;

export const stopped = signal<StoppedSendingJson[]>([]);
/** Quarantined files that a records officer may release. */
export const closedFiles = signal<QuarantinedFileJson[]>([]);
const cluster = signal<Worry[]>([]);
const search = signal<Worry[]>([]);
/** The backlog of reviewers and workers. Undefined until loaded. */
export const backlog = signal<GetBacklogResponseJson | undefined>(undefined);
export const workers = computed(() => statesOf(backlog.value?.workers ?? [], clusterNow()));
/** Problems of workers and search. Search is probed directly, because an index may be current and still not respond. */
export const otherWorries = computed(() => [
  ...search.value,
  ...workers.value.flatMap(({ kind, name, standsSince }): Worry[] =>
    standsSince && !(kind === 'search' && search.value.length)
      ? [['worry-worker', { kind, name, time: dayAndTimeOf(standsSince) }]]
      : [],
  ),
]);
/** All health problems. */
export const worries = computed(() => [...cluster.value, ...otherWorries.value]);

export async function readStopped(): Promise<void> {
  const all: StoppedSendingJson[] = [];
  let pageToken = '';
  for (let page = 0; page < MOST_PAGES && (!page || pageToken); page++) {
    const answer = await call<ListStoppedResponseJson>('OperatorService/ListStopped', { pageToken });
    all.push(...(answer.stopped ?? []));
    pageToken = answer.nextPageToken ?? '';
  }
  stopped.value = all;
}

async function readFiles(): Promise<void> {
  const { files = [] } = await call<ListQuarantineResponseJson>('AuditService/ListQuarantine', { pageSize: 1000 });
  const since = clusterNow() - NEWS_MS;
  closedFiles.value = files.filter(
    ({ verdict, judged = '' }) => verdict?.state !== 'FILE_STATE_INFECTED' && Date.parse(judged) > since,
  );
}

async function readCluster(): Promise<void> {
  cluster.value = worriesOf(await call<GetClusterStatusResponseJson>('ClusterService/GetClusterStatus', {}));
}

async function readBacklog(): Promise<void> {
  backlog.value = await callOnce<GetBacklogResponseJson>('ClusterService/GetBacklog', {});
}

async function readSearch(): Promise<void> {
  try {
    // A probe that matches no message.
    const nothing = { pageSize: 1, before: '1970-01-02T00:00:00Z' };
    const { searchedUntil } = await callOnce<SearchMessagesResponseJson>('SearchService/SearchMessages', nothing);
    const until = Date.parse(searchedUntil ?? '');
    search.value = until < clusterNow() - BEHIND_MS ? [['worry-search-behind', { time: dayAndTimeOf(until) }]] : [];
  } catch (error) {
    // A cluster without a search index is not reported.
    search.value = error instanceof Refused && isPassing(error.fault) ? [['worry-search']] : [];
  }
}

const quietly = (read: () => Promise<void>): void => void read().catch(() => undefined);

/** Refreshes the data whose queries are not written to the audit log. */
export function readHealth(): void {
  quietly(readCluster);
  quietly(readBacklog);
  quietly(readSearch);
}

/** The time and result of this browser's last audited poll, shared by all tabs. */
interface Looked {
  person: string;
  at: number;
  waits: number;
}

const KEY = 'hansard.looked';
const nobody: Looked = { person: '', at: 0, waits: 0 };
const looked = signal(nobody);
/** Whether this tab has polled itself, and so has the details and not only the count. */
const hasLooked = signal(false);

function lastLook(): Looked {
  try {
    const last = JSON.parse(localStorage.getItem(KEY) ?? '{}') as Looked;
    return last.person === me.peek() ? last : nobody;
  } catch {
    return nobody;
  }
}

/** Refreshes the data whose queries are written to the audit log. */
export async function lookAround(): Promise<void> {
  // Store the time first, so that other tabs do not poll too.
  keep({ ...looked.peek(), person: me.peek(), at: Date.now() });
  await Promise.allSettled([isOperator.peek() && readStopped(), readFiles(), readContactAsks()]);
  hasLooked.value = true;
}

function keep(look: Looked): void {
  looked.value = look;
  try {
    localStorage.setItem(KEY, JSON.stringify(look));
  } catch {
    // If the disk is full, each tab polls separately.
  }
}

function refresh(): void {
  // Other users also load this module, with the contacts page.
  if (!isOfficer.peek()) return;
  readHealth();
  looked.value = lastLook();
  if (Date.now() - looked.peek().at > SELDOM_MS) void lookAround();
}

whileActive(EVERY_MS, refresh);
// Only a visible dashboard refreshes without input.
setInterval(() => {
  if (document.hidden || !isOfficer.peek() || !['waits', 'cluster'].includes(route()[0] ?? '')) return;
  readActs();
  refresh();
}, EVERY_MS);
effect(() => {
  const found = contactAsks.value.length + stopped.value.length + closedFiles.value.length;
  if (hasLooked.value && found !== looked.peek().waits) keep({ ...looked.peek(), waits: found });
});
effect(() => {
  const held = Number(backlog.value?.held?.messages ?? 0);
  waiting.value = acts.value.length + worries.value.length + looked.value.waits + held;
});
