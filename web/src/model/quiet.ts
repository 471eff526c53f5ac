import { clusterNow } from '../shared/clock.ts';

/** Whether `now` is between two times of day, such as `19:00` and `08:00`. False if either time is empty. */
export function isQuiet(from: string, to: string, now = new Date(clusterNow())): boolean {
  if (!from || !to || from === to) return false;
  const time = `${String(now.getHours()).padStart(2, '0')}:${String(now.getMinutes()).padStart(2, '0')}`;
  return from < to ? time >= from && time < to : time >= from || time < to;
}

export const isWeekend = (now = new Date(clusterNow())): boolean => now.getDay() % 6 === 0;
