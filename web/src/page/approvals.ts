// Pending approval requests and contact requests. Every user can see that a two-person approval is pending.
import { effect, signal } from '@preact/signals';
import type { ActJson } from '../gen/hansard/v1/account_pb.ts';
import type { ContactAskJson, ListContactsResponseJson } from '../gen/hansard/v1/policy_pb.ts';
import { Refused } from '../session/fault.ts';
import { SLOW_POLL_MS, whileActive } from './activity.ts';
import { readPages } from './paging.ts';
import { hasAccounts, isOfficer } from './server.ts';
import { callOnce } from './session.ts';

const POLL_MS = 60_000;

export const approvalRequests = signal<ActJson[]>([]);

export function loadApprovalRequests(): void {
  readPages<ActJson>('AccountService/ListActs', 'acts', { onlyOpen: true }).then(
    open => {
      approvalRequests.value = open;
    },
    () => undefined,
  );
}

/** The contact requests that await the current user's approval. */
export const contactRequests = signal<ContactAskJson[]>([]);
let isApprover = true;

export async function loadContactRequests(): Promise<void> {
  if (!isApprover) return;
  await callOnce<ListContactsResponseJson>('PolicyService/ListContacts', { all: true }).then(
    ({ asks = [] }) => {
      contactRequests.value = asks.filter(({ state }) => state === 'ASK_STATE_OPEN');
    },
    (error: unknown) => {
      isApprover = !(error instanceof Refused && error.fault.reason === 'NOT_APPROVER');
    },
  );
}

/** The number of pending items on the page for operators and records officers. */
export const pendingCount = signal(0);

// Approval requests are polled, not pushed, because even the timing of a confidential request must not reach other
// users.
effect(() =>
  hasAccounts.value ? whileActive(isOfficer.value ? POLL_MS : SLOW_POLL_MS, loadApprovalRequests) : undefined,
);
effect(() => (hasAccounts.value && !isOfficer.value ? whileActive(POLL_MS, loadContactRequests) : undefined));
effect(() => {
  // After an upgrade, this release's chunk may no longer be served. The page reports that when the chunk is needed.
  if (isOfficer.value) import('./operate/waiting.ts').catch(() => undefined);
});
