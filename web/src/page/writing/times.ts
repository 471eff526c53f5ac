// Helpers for the times that users choose for a message.
import { dayInSentence, timeOf } from '../../model/time.ts';
import { clusterNow } from '../../shared/clock.ts';
import { localValue } from '../status-menu.tsx';
import { t } from '../words.ts';

/** The servers' limit on how far ahead a time may be. */
const MAX_AHEAD_MS = 365 * 86_400_000;

/** Formats a day and time for use inside a sentence. */
export function whenOf(moment: string | number = 0): string {
  const time = new Date(moment).getTime();
  return `${dayInSentence(time)}, ${timeOf(time)}`;
}

/** Formats a time for a `datetime-local` input. */
export const fieldValueOf = (moment: string | number): string => localValue(new Date(moment).toISOString());

export function faultOfTime(time: number): string | undefined {
  if (Number.isNaN(time)) return t('choose-time');
  if (time <= clusterNow()) return t('choose-later');
  return time > clusterNow() + MAX_AHEAD_MS ? t('choose-sooner') : undefined;
}
