// Pending approval requests and contact requests. Every user can see that a two-person approval is pending.
import { effect, signal } from '@preact/signals';
import type { ActJson, ListActsResponseJson } from '../gen/hansard/v1/account_pb.ts';
import type { ContactAskJson, ListContactsResponseJson } from '../gen/hansard/v1/policy_pb.ts';
import { Refused } from '../session/fault.ts';
import { SELDOM_MS, whileActive } from './activity.ts';
import { hasAccounts, isOfficer } from './server.ts';
import { call, callOnce } from './session.ts';

const EVERY_MS = 60_000;

export const acts = signal<ActJson[]>([]);

export function readActs(): void {
  call<ListActsResponseJson>('AccountService/ListActs', { onlyOpen: true }).then(
    ({ acts: open = [] }) => {
      acts.value = open;
    },
    () => undefined,
  );
}

/** The contact requests that await the current user's approval. */
export const contactAsks = signal<ContactAskJson[]>([]);
let isApprover = true;

export async function readContactAsks(): Promise<void> {
  if (!isApprover) return;
  await callOnce<ListContactsResponseJson>('PolicyService/ListContacts', { all: true }).then(
    ({ asks = [] }) => {
      contactAsks.value = asks.filter(({ state }) => state === 'ASK_STATE_OPEN');
    },
    (error: unknown) => {
      isApprover = !(error instanceof Refused && error.fault.reason === 'NOT_APPROVER');
    },
  );
}

/** The number of pending items on the page for operators and records officers. */
export const waiting = signal(0);

// These are not pushed, because even the timing of a confidential request must not reach other users.
effect(() => (hasAccounts.value ? whileActive(isOfficer.value ? EVERY_MS : SELDOM_MS, readActs) : undefined));
effect(() => (hasAccounts.value && !isOfficer.value ? whileActive(EVERY_MS, readContactAsks) : undefined));
effect(() => {
  // After an upgrade, this release's chunk may no longer be served. The page reports that when the chunk is needed.
  if (isOfficer.value) import('./operate/waiting.ts').catch(() => undefined);
});
