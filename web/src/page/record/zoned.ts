// Formats times for evidence: to the second and with the UTC offset, so that they are unambiguous across offices.
import { language } from '../../model/time.ts';

const CLOCK = { hour: 'numeric', minute: '2-digit', second: '2-digit', timeZoneName: 'shortOffset' } as const;
const DAY = { day: 'numeric', month: 'short', year: 'numeric' } as const;

export const zonedTime = (time: number): string => new Date(time).toLocaleTimeString(language(), CLOCK);
export const zonedMoment = (time: number): string => new Date(time).toLocaleString(language(), { ...DAY, ...CLOCK });

/** Returns the local midnight that starts a date field's day, or a later day. Undefined if the field is empty. */
export function startOfDay(value: string, daysLater = 0): string | undefined {
  if (!value) return undefined;
  const date = new Date(`${value}T00:00`);
  date.setDate(date.getDate() + daysLater);
  return date.toISOString();
}
