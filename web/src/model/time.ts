// Formats times and dates with the browser's Intl. A page may stay open for weeks, so components that format a time
// re-render when the date or the time zone changes.
import { signal } from '@preact/signals';
import { clusterNow } from '../shared/clock.ts';

const DAY_MS = 86_400_000;
const CLOCK_POLL_MS = 30_000;

let locale = 'en';
/** Incremented when the date or the user's time zone changes. */
const changes = signal(0);

export const language = (): string => locale;

function createFormats() {
  return {
    clock: new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit' }),
    day: new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' }),
    dayAndYear: new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'long', year: 'numeric' }),
    full: new Intl.DateTimeFormat(locale, { dateStyle: 'full', timeStyle: 'medium' }),
    short: new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' }),
    date: new Intl.DateTimeFormat(locale, { dateStyle: 'medium' }),
  };
}
let cached: ReturnType<typeof createFormats> | undefined;
let number = new Intl.NumberFormat(locale);
let relative = new Intl.RelativeTimeFormat(locale, { numeric: 'auto' });

const zone = (): number => new Date().getTimezoneOffset();
let cachedZone = zone();
let today = dayNumber(Date.now());

/** Returns the cached formatters. They are re-created if the time zone has changed, because they are bound to it. */
function formats(): ReturnType<typeof createFormats> {
  changes.value;
  if (cached && zone() === cachedZone) return cached;
  cachedZone = zone();
  cached = createFormats();
  return cached;
}

export function setLocale(language: string): void {
  locale = language;
  cached = undefined;
  number = new Intl.NumberFormat(locale);
  relative = new Intl.RelativeTimeFormat(locale, { numeric: 'auto' });
}

/** Starts watching for changes of the date or the time zone. */
export function watchClock(): void {
  let lastZone = zone();
  const check = (): void => {
    if (dayNumber(clusterNow()) === today && zone() === lastZone) return;
    today = dayNumber(clusterNow());
    lastZone = zone();
    changes.value++;
  };
  setInterval(check, CLOCK_POLL_MS);
  addEventListener('visibilitychange', check);
  addEventListener('focus', check);
}

export const timeOf = (time: number): string => formats().clock.format(time);
export const shortDateTimeOf = (time: number): string => formats().short.format(time);
export const dateOf = (time: number): string => formats().date.format(time);
export const numberOf = (count: number): string => number.format(count);
export const fullDateTimeOf = (time: number): string => formats().full.format(time);

/** Returns the number of days since 1970 in the user's time zone. */
export function dayNumber(time: number): number {
  const date = new Date(time);
  return Math.floor(Date.UTC(date.getFullYear(), date.getMonth(), date.getDate()) / DAY_MS);
}

/** Formats a day as "Today", "Yesterday", or weekday and date. Old dates and dates in a later year include the year. */
export function dayOf(time: number, now = clusterNow()): string {
  return capitalise(dayInSentence(time, now));
}

/** Like `dayOf`, but not capitalised, for use inside a sentence. */
export function dayInSentence(time: number, now = clusterNow()): string {
  changes.value;
  const ago = dayNumber(now) - dayNumber(time);
  if (ago === 0 || ago === 1) return relative.format(-ago, 'day');
  const { day, dayAndYear } = formats();
  const isComingYear = new Date(time).getFullYear() > new Date(now).getFullYear();
  return (ago < 300 && !isComingYear ? day : dayAndYear).format(time);
}

/** Like `dayInSentence`, for a UTC day, which is how the cluster counts days. */
export function utcDayInSentence(time: number, now = clusterNow()): string {
  const ago = Math.floor(now / DAY_MS) - Math.floor(time / DAY_MS);
  return ago === 0 || ago === 1 ? relative.format(-ago, 'day') : dayInSentence(time + DAY_MS / 2, now);
}

/** Formats a time, and includes the day unless it is today. */
export function dayAndTimeOf(time: number, now = clusterNow()): string {
  return dayNumber(now) === dayNumber(time) ? timeOf(time) : `${dayOf(time, now)}, ${timeOf(time)}`;
}

/** Formats the current time in another time zone. Returns an empty string if the browser does not know the zone. */
export function localTime(timeZone: string, now = clusterNow()): string {
  try {
    return new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit', timeZone }).format(now);
  } catch {
    return '';
  }
}

function capitalise(text: string): string {
  return text.charAt(0).toLocaleUpperCase(locale) + text.slice(1);
}
