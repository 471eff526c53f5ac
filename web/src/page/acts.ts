// What waits for somebody's yes. Everybody sees that there is an act of two people.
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

/** Who waits until the reader approves a contact. */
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

/** How much waits for operators and records officers, who have a page of it. */
export const waiting = signal(0);

// These are not pushed, because even the timing of a confidential request must not reach other users.
effect(() => (hasAccounts.value ? whileActive(isOfficer.value ? EVERY_MS : SELDOM_MS, readActs) : undefined));
effect(() => (hasAccounts.value && !isOfficer.value ? whileActive(EVERY_MS, readContactAsks) : undefined));
effect(() => {
  // Of a release before, it may be gone by now: the page says so where it is needed.
  if (isOfficer.value) import('./operate/waiting.ts').catch(() => undefined);
});
