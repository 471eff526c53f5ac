// Preferences are the same on all devices: the account keeps them, beside what other clients keep there.
import { effect, untracked } from '@preact/signals';
import { prefer, preferAs, preferences, shared } from './preferences.ts';
import { account, hasAccounts, readAccount } from './server.ts';
import { me, request, settingsChanges } from './session.ts';

const KEY = 'web';

/** What the account has, as we know it. */
let kept = '';

function parse(settings = '{}'): Record<string, object | undefined> {
  try {
    return JSON.parse(settings || '{}') as Record<string, object | undefined>;
  } catch {
    return {};
  }
}

effect(() => {
  const person = me.value;
  if (person) untracked(() => preferAs(person));
});

effect(() => {
  if (settingsChanges.value) void readAccount();
});

effect(() => {
  const there = parse(account.value.settings)[KEY];
  if (!there) return;
  untracked(() => {
    if (JSON.stringify(there) !== JSON.stringify(shared())) prefer(there);
    // In this page's own spelling: else two releases that order the fields differently would answer each other for ever.
    kept = JSON.stringify(shared());
  });
});

effect(() => {
  const own = shared();
  // In another tab somebody else may have come: what they choose is not for the account that this page knows.
  if (preferences.peek().person !== me.value) return;
  const { settings, settingsRevision = '0' } = account.peek();
  if (!hasAccounts.value || JSON.stringify(own) === kept || (!kept && isDefault(own))) return;
  kept = JSON.stringify(own);
  const all = JSON.stringify({ ...parse(settings), [KEY]: own });
  // Another device was first: what it chose is read, and holds.
  request('AccountService/SetSettings', { settings: all, revision: settingsRevision }).then(readAccount, readAccount);
});

function isDefault({ theme, language, quietFrom, quietTo, favourites, folded }: ReturnType<typeof shared>): boolean {
  return theme === 'auto' && !language && !quietFrom && !quietTo && !favourites.length && !folded.length;
}
