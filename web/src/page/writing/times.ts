// Times that people choose for a message.
import { dayWithin, timeOf } from '../../model/time.ts';
import { clusterNow } from '../../shared/clock.ts';
import { localValue } from '../status-menu.tsx';
import { t } from '../words.ts';

/** As far as the servers take them. */
const MOST_AHEAD_MS = 365 * 86_400_000;

/** The day and the time, within a sentence. */
export function whenOf(moment: string | number = 0): string {
  const time = new Date(moment).getTime();
  return `${dayWithin(time)}, ${timeOf(time)}`;
}

/** As a field for a date and a time takes it. */
export const fieldValueOf = (moment: string | number): string => localValue(new Date(moment).toISOString());

/** Why a time can't be chosen. */
export function faultOfTime(time: number): string | undefined {
  if (Number.isNaN(time)) return t('choose-time');
  if (time <= clusterNow()) return t('choose-later');
  return time > clusterNow() + MOST_AHEAD_MS ? t('choose-sooner') : undefined;
}
