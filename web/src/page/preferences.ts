// What one has chosen for this browser.
import { effect, signal } from '@preact/signals';
import type { Layout } from '../model/sidebar.ts';

export type Theme = 'auto' | 'light' | 'dark';

interface Preferences extends Layout {
  theme: Theme;
  /** Empty: the browser's. */
  language: string;
  notify: boolean;
  /** Whether this browser has asked about that. */
  askedToNotify: boolean;
  /** No notifications between these times of day, such as `19:00` and `08:00`; empty: always. */
  quietFrom: string;
  quietTo: string;
  /** Nor on Saturdays and Sundays. */
  quietWeekends: boolean;
  /** An urgent direct message notifies all the same. */
  takesUrgent: boolean;
  /** Where people from outside sign in, as the last invitation said it. */
  guestsAt: string;
  /** The link by which one last started a call. */
  meetingLink: string;
  /** Who has chosen; empty before anybody has signed in. */
  person: string;
}

const KEY = 'hansard.preferences';
const DEFAULTS: Preferences = {
  theme: 'auto',
  language: '',
  notify: false,
  askedToNotify: false,
  favourites: [],
  sections: [],
  folded: [],
  unreadFirst: false,
  quietFrom: '',
  quietTo: '',
  quietWeekends: false,
  takesUrgent: true,
  guestsAt: '',
  meetingLink: '',
  person: '',
};

function read(): Preferences {
  try {
    return { ...DEFAULTS, ...(JSON.parse(localStorage.getItem(KEY) ?? '{}') as Partial<Preferences>) };
  } catch {
    return DEFAULTS;
  }
}

export const preferences = signal(read());

/** What was chosen in this tab, and the account does not have yet. */
export const unsynced = signal<Partial<Preferences> | undefined>(undefined);

export function prefer(change: Partial<Preferences>): void {
  adopt(change);
  if (Object.keys(shared(change)).length) unsynced.value = { ...unsynced.peek(), ...shared(change) };
}

/** Takes over what was not chosen here. */
export function adopt(change: Partial<Preferences>): void {
  preferences.value = { ...preferences.peek(), ...change };
  try {
    localStorage.setItem(KEY, JSON.stringify(preferences.peek()));
  } catch {
    // On a full disk it holds until the page is closed.
  }
}

/** Puts a thing into one of the lists, or takes it out. */
export function toggle(list: 'favourites' | 'folded', one: string): void {
  const now = preferences.peek()[list];
  prefer({ [list]: now.includes(one) ? now.filter(other => other !== one) : [...now, one] });
}

/** Whoever comes next chooses for themselves; the page speaks the language that it was loaded in. */
export function preferAs(person: string): void {
  const { person: before, language } = preferences.peek();
  if (person === before) return;
  unsynced.value = undefined;
  adopt({ ...(before ? DEFAULTS : {}), person });
  if (before && language) location.reload();
}

/** What goes along to other devices: each browser asks for itself whether it may notify. */
export function shared(all: Partial<Preferences>): Partial<Preferences> {
  const { notify: _, askedToNotify: __, person: ___, ...others } = all;
  return others;
}

// Another tab has chosen something.
addEventListener('storage', event => {
  if (event.key === KEY) preferences.value = read();
});

effect(() => {
  document.documentElement.dataset.theme = preferences.value.theme;
});
