// What the cluster can do, and whether the reader may operate it.
import { computed, effect, signal } from '@preact/signals';
import type { GetAccountResponseJson } from '../gen/hansard/v1/account_pb.ts';
import type { ListScopesResponseJson } from '../gen/hansard/v1/audit_pb.ts';
import type { ExplainPolicyResponseJson } from '../gen/hansard/v1/policy_pb.ts';
import { isPassing, Refused } from '../session/fault.ts';
import { learnTime } from '../shared/clock.ts';
import { call, callOnce, learnPeople, level, link, me } from './session.ts';

export const isOperator = signal(false);
/** Threads, mentions and pins: a cluster that is not wholly upgraded refuses them. */
export const canTalk = signal(false);
/** Group talks, the inbox, scheduled messages and all else of feature level 3, likewise. */
export const hasLevel3 = signal(false);
/** There is a search, though it may be silent now. */
export const canSearch = signal(false);
/** How large a file may be, bytes; 0: there is no place for files. */
export const mostBytes = signal(0);
/** Answers for holds, retention and what auditors read. */
export const isOfficer = signal(false);
/** Whether the part for auditors has something for the reader. */
export const hasRecord = signal(false);
/** Whether there is a rule book, by which one may have to ask for a contact. */
export const hasContacts = signal(false);
/** Profiles, absences and credentials, likewise. */
export const hasAccounts = signal(false);
export const account = signal<GetAccountResponseJson>({});
const isLevel1 = computed(() => level.value === 1);

effect(() => {
  if (link.value !== 'up') return;
  for (const [feature, since, probe] of [
    [canTalk, 2, 'ListMentions'],
    [hasLevel3, 3, 'ListInbox'],
  ] as const) {
    if (level.value) feature.value = level.value >= since;
    // Routers and nodes up to release 0.3 do not report the level.
    else if (!feature.peek())
      call(`MessageService/${probe}`, { pageSize: 1 }).then(
        () => (feature.value = true),
        () => undefined,
      );
  }
});

effect(() => {
  if (!me.value || link.value !== 'up') return;
  // Accounts need level 2, so this runs again when the cluster reaches it.
  isLevel1.value;
  void readAccount();
  fetch('/v1/files', { method: 'OPTIONS' }).then(
    answer => {
      learnTime(answer);
      mostBytes.value = Number(answer.headers.get('tus-max-size'));
    },
    () => undefined,
  );
  if (canSearch.peek()) return;
  // Nothing is as old as that.
  callOnce('SearchService/SearchMessages', { pageSize: 1, before: '1970-01-02T00:00:00Z' }).then(
    () => {
      canSearch.value = true;
    },
    (error: unknown) => {
      canSearch.value = error instanceof Refused && isPassing(error.fault);
    },
  );
});

export async function readAccount(): Promise<void> {
  try {
    const found = await call<GetAccountResponseJson>('AccountService/GetAccount', {});
    if (found.person) learnPeople([found.person]);
    account.value = found;
    isOperator.value = found.operator ?? false;
    isOfficer.value = isOperator.value || (found.person?.recordsOfficer ?? false);
    hasAccounts.value = true;
  } catch {
    hasAccounts.value = false;
  }
}

/** Asks what else there is for the reader, once somebody looks at a list of pages. */
export function readRoles(): void {
  callOnce<ListScopesResponseJson>('AuditService/ListScopes', { pageSize: 1 }).then(
    ({ scopes = [] }) => {
      hasRecord.value = isOfficer.value || scopes.length > 0;
    },
    () => {
      hasRecord.value = false;
    },
  );
  // Everybody may ask about themselves: there is a rule book if any version answers.
  callOnce<ExplainPolicyResponseJson>('PolicyService/ExplainPolicy', { person: me.peek() }).then(
    ({ version = '0' }) => {
      hasContacts.value = isOperator.value || version !== '0';
    },
    () => {
      hasContacts.value = false;
    },
  );
}
