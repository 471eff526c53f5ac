// Times and days as people say them, by the browser's own Intl. A page stays open for weeks, over midnights and journeys: whatever has said a
// time is drawn anew when it would say another one now.
import { signal } from '@preact/signals';
import { clusterNow } from '../shared/clock.ts';

const DAY_MS = 86_400_000;
const LOOK_MS = 30_000;

let locale = 'en';
/** Ascends when another day has begun, or the reader is in another time zone. */
const changes = signal(0);

/** The one in which numbers and times are said. */
export const language = (): string => locale;

function make() {
  return {
    clock: new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit' }),
    day: new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' }),
    dayAndYear: new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'long', year: 'numeric' }),
    full: new Intl.DateTimeFormat(locale, { dateStyle: 'full', timeStyle: 'medium' }),
    second: new Intl.DateTimeFormat(locale, { timeStyle: 'medium' }),
    short: new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' }),
    date: new Intl.DateTimeFormat(locale, { dateStyle: 'medium' }),
  };
}
let made: ReturnType<typeof make> | undefined;
let number = new Intl.NumberFormat(locale);
let relative = new Intl.RelativeTimeFormat(locale, { numeric: 'auto' });

const zone = (): number => new Date().getTimezoneOffset();
let madeIn = zone();
let today = dayNumber(Date.now());

/** A format belongs to the time zone in which it was made. */
function formats(): ReturnType<typeof make> {
  changes.value;
  if (made && zone() === madeIn) return made;
  madeIn = zone();
  made = make();
  return made;
}

export function speak(language: string): void {
  locale = language;
  made = undefined;
  number = new Intl.NumberFormat(locale);
  relative = new Intl.RelativeTimeFormat(locale, { numeric: 'auto' });
}

/** Looks whether it is another day, or another place. */
export function followClock(): void {
  let seenIn = zone();
  const look = (): void => {
    if (dayNumber(clusterNow()) === today && zone() === seenIn) return;
    today = dayNumber(clusterNow());
    seenIn = zone();
    changes.value++;
  };
  setInterval(look, LOOK_MS);
  addEventListener('visibilitychange', look);
  addEventListener('focus', look);
}

export const timeOf = (time: number): string => formats().clock.format(time);
export const secondOf = (time: number): string => formats().second.format(time);
export const shortOf = (time: number): string => formats().short.format(time);
export const dateOf = (time: number): string => formats().date.format(time);
export const numberOf = (count: number): string => number.format(count);
export const momentOf = (time: number): string => formats().full.format(time);

/** Days since 1970 on the reader's own calendar. */
export function dayNumber(time: number): number {
  const date = new Date(time);
  return Math.floor(Date.UTC(date.getFullYear(), date.getMonth(), date.getDate()) / DAY_MS);
}

/** Today, yesterday, or the day with its name; older ones, and those of a coming year, with their year. */
export function dayOf(time: number, now = clusterNow()): string {
  return capital(dayWithin(time, now));
}

/** The same within a sentence. */
export function dayWithin(time: number, now = clusterNow()): string {
  changes.value;
  const ago = dayNumber(now) - dayNumber(time);
  if (ago === 0 || ago === 1) return relative.format(-ago, 'day');
  const { day, dayAndYear } = formats();
  const isComingYear = new Date(time).getFullYear() > new Date(now).getFullYear();
  return (ago < 300 && !isComingYear ? day : dayAndYear).format(time);
}

/** The same for a day as the cluster counts them, from midnight to midnight in UTC. */
export function utcDayWithin(time: number, now = clusterNow()): string {
  const ago = Math.floor(now / DAY_MS) - Math.floor(time / DAY_MS);
  return ago === 0 || ago === 1 ? relative.format(-ago, 'day') : dayWithin(time + DAY_MS / 2, now);
}

/** The time alone for today, else the day with it. */
export function dayAndTimeOf(time: number, now = clusterNow()): string {
  return dayNumber(now) === dayNumber(time) ? timeOf(time) : `${dayOf(time, now)}, ${timeOf(time)}`;
}

/** A person's own time; empty for a time zone that this browser does not know. */
export function localTime(timeZone: string, now = clusterNow()): string {
  try {
    return new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit', timeZone }).format(now);
  } catch {
    return '';
  }
}

function capital(text: string): string {
  return text.charAt(0).toLocaleUpperCase(locale) + text.slice(1);
}
