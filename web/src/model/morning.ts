// The start of the working day, in the local time zone or in another user's.

const MORNING_HOUR = 9;
const DAY_MS = 86_400_000;

/** Returns the start of the working day in local time, `days` days from now. */
export function morningAfter(days: number, now: number): number {
  const today = new Date(now);
  return new Date(today.getFullYear(), today.getMonth(), today.getDate() + days, MORNING_HOUR).getTime();
}

/** Returns the next start of a working day (Monday to Friday) in a time zone, or undefined if the zone is unknown. */
export function nextMorningIn(timeZone: string, now: number): number | undefined {
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  } catch {
    return undefined;
  }
  const offsetAt = (time: number): number => {
    const [, sign, hours = 0, minutes = 0] = /GMT(.)(\d+):(\d+)/.exec(format.format(time)) ?? [];
    return (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  };
  for (let clock = new Date(now + offsetAt(now)).setUTCHours(MORNING_HOUR, 0, 0, 0); ; clock += DAY_MS) {
    // Daylight saving time may start or end before that time.
    const time = clock - offsetAt(clock - offsetAt(now));
    if (time > now && ![0, 6].includes(new Date(clock).getUTCDay())) return time;
  }
}
