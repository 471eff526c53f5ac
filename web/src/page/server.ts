// The cluster's features, and the current user's roles.
import { computed, effect, signal } from '@preact/signals';
import type { GetAccountResponseJson } from '../gen/hansard/v1/account_pb.ts';
import type { ListScopesResponseJson } from '../gen/hansard/v1/audit_pb.ts';
import type { ExplainPolicyResponseJson } from '../gen/hansard/v1/policy_pb.ts';
import { isRetryable, Refused } from '../session/fault.ts';
import { syncClock } from '../shared/clock.ts';
import { cachePeople, call, callOnce, level, link, me } from './session.ts';

export const isOperator = signal(false);
/** Threads, mentions and pins, which need feature level 2. */
export const hasLevel2 = signal(false);
/** Group DMs, the inbox, scheduled messages and the other features of level 3. */
export const hasLevel3 = signal(false);
/** The cluster has search, though it may be unavailable at the moment. */
export const canSearch = signal(false);
/** The maximum file size in bytes. 0 if the cluster has no file store. */
export const maxFileBytes = signal(0);
/** Whether the user is a records officer, who manages legal holds, retention and scopes. */
export const isOfficer = signal(false);
/** Whether the user has access to the compliance pages. */
export const hasRecord = signal(false);
/** Whether to offer the contacts page: a policy is active, or the user is an operator. */
export const hasContacts = signal(false);
/** Whether the cluster supports profiles, absences and credentials. */
export const hasAccounts = signal(false);
export const account = signal<GetAccountResponseJson>({});
const isLevel1 = computed(() => level.value === 1);

effect(() => {
  if (link.value !== 'up') return;
  for (const [feature, since, probe] of [
    [hasLevel2, 2, 'ListMentions'],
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
    response => {
      syncClock(response);
      maxFileBytes.value = Number(response.headers.get('tus-max-size'));
    },
    () => undefined,
  );
  // Every release that reports its level has search. Older ones get a probe that matches no message.
  if (level.peek()) canSearch.value = true;
  if (canSearch.peek()) return;
  callOnce('SearchService/SearchMessages', { pageSize: 1, before: '1970-01-02T00:00:00Z' }).then(
    () => {
      canSearch.value = true;
    },
    (error: unknown) => {
      canSearch.value = error instanceof Refused && isRetryable(error.fault);
    },
  );
});

export async function readAccount(): Promise<void> {
  try {
    const found = await call<GetAccountResponseJson>('AccountService/GetAccount', {});
    if (found.person) cachePeople([found.person]);
    account.value = found;
    isOperator.value = found.operator ?? false;
    isOfficer.value = isOperator.value || (found.person?.recordsOfficer ?? false);
    hasAccounts.value = true;
  } catch {
    hasAccounts.value = false;
  }
}

/** Checks whether the user can access the compliance and contacts pages. Called when a list of pages is shown. */
export function readRoles(): void {
  callOnce<ListScopesResponseJson>('AuditService/ListScopes', { pageSize: 1 }).then(
    ({ scopes = [] }) => {
      hasRecord.value = isOfficer.value || scopes.length > 0;
    },
    () => {
      hasRecord.value = false;
    },
  );
  // Every user may query the policy about themselves. A version other than 0 means that a policy is active.
  callOnce<ExplainPolicyResponseJson>('PolicyService/ExplainPolicy', { person: me.peek() }).then(
    ({ version = '0' }) => {
      hasContacts.value = isOperator.value || version !== '0';
    },
    () => {
      hasContacts.value = false;
    },
  );
}
