// Parses slash commands.
import { morningAfter } from './morning.ts';

/** Parses a leading slash command. A path such as `/etc/hosts`, or text that starts with a space, is not a command. */
export function parseCommand(text: string): { name: string; rest: string } | undefined {
  const [start, name = ''] = /^\/(\p{L}+)(?:\s|$)/u.exec(text) ?? [];
  return start ? { name: name.toLowerCase(), rest: text.slice(start.length).trim() } : undefined;
}

const UNIT_MINUTES: [names: string, minutes: number][] = [
  ['m|mins?|minute[sn]?', 1],
  ['h|hrs?|hours?|std|stunden?', 60],
  ['d|days?|tag|tagen', 24 * 60],
  ['w|weeks?|wochen?', 7 * 24 * 60],
];
/** In the order of `Date.getDay`. */
const WEEKDAYS = [
  'sunday|sonntag',
  'monday|montag',
  'tuesday|dienstag',
  'wednesday|mittwoch',
  'thursday|donnerstag',
  'friday|freitag',
  'saturday|samstag',
];
const TOMORROW = 'tomorrow|morgen';

const SPAN = `(\\d+(?:[.,]\\d+)? ?|an? |eine[mr] )(${UNIT_MINUTES.map(([names]) => names).join('|')})(?![a-z])\\.?`;
const DAY = `(?:on |next |am |nächsten )?(today|heute|${TOMORROW}|${WEEKDAYS.join('|')})`;
const CLOCK = '(?:at |um |(?=\\d+(?::| ?[ap]m| uhr)))(\\d\\d?)(?:[:.](\\d\\d))?(?: ?(am(?! \\w+(?:tag|woch))|pm|uhr))?';
const WHEN = `(?<when>in(?: ?${SPAN}){1,3}|${DAY}(?: ${CLOCK})?|${CLOCK}(?: ${DAY})?)`;
const WHAT = '(?:to |about |an |daran,? )?(?<what>\\S.*?)';
const ORDERS = [`${WHEN}[,:]?\\s+${WHAT}`, `${WHAT},?\\s${WHEN}\\.?`];
/** Unsupported dates and repetitions. Next to the time, they make parsing fail instead of becoming reminder text. */
const UNSUPPORTED_TIME = [
  '(?:every|each|jede[nrs]?|alle)(?: \\S+){0,2}|daily|weekly|monthly|täglich|wöchentlich|monatlich',
  '(?:next|nächste[nrs]?) (?:week|month|year|woche|monat|jahr)|day after|übermorgen',
  '(?:on |am )?(?:jan|feb|m[aä]r|apr|ma[iy]|ju[nl]|aug|sep|o[ck]t|nov|de[cz])[a-z]*\\.? \\d\\S*(?: \\d{4})?',
  '(?:on|am) (?:the )?\\d\\S*(?: \\S+){0,2}|\\d+[-./]\\d+[-./\\d]*',
].join('|');

const isOneOf = (names: string, word = ''): boolean => new RegExp(`^(?:${names})$`).test(word);

/**
 * Parses a reminder such as `me in 2h to call Bob`, `me to call Bob tomorrow at 3pm` or `mich am Montag um 9 an die
 * Post`.
 */
export function parseReminder(text: string, now: number): { what: string; time: number } | undefined {
  const rest = text.replace(/^(?:me|mich)\s+/i, '');
  // Users can only remind themselves, and a reminder needs a text besides the time.
  if (/^[@#]/.test(text) || isOneOf(WHEN, rest.toLowerCase())) return undefined;
  for (const order of ORDERS) {
    const { when, what } = new RegExp(`^${order}$`, 'is').exec(rest)?.groups ?? {};
    const time = when && parseTime(when.toLowerCase(), now);
    if (!time || !what) continue;
    const edge = order.startsWith(WHEN) ? `^(?:${UNSUPPORTED_TIME})(?:\\s|$)` : `(?:^|\\s)(?:${UNSUPPORTED_TIME})$`;
    return new RegExp(edge, 'i').test(what) ? undefined : { what, time };
  }
  return undefined;
}

function parseTime(when: string, now: number): number | undefined {
  if (when.startsWith('in')) return now + parseMinutes(when) * 60_000;
  const [, day] = new RegExp(DAY).exec(when) ?? [];
  const [, hour, minute = 0, half] = new RegExp(CLOCK).exec(when) ?? [];
  if (Number(hour) > 23 || Number(minute) > 59) return undefined;
  const hours = isOneOf('am|pm', half) ? (Number(hour) % 12) + (half === 'pm' ? 12 : 0) : Number(hour);
  const after = (days: number): number =>
    hour ? new Date(morningAfter(days, now)).setHours(hours, Number(minute)) : morningAfter(days, now);
  const weekday = WEEKDAYS.findIndex(names => isOneOf(names, day));
  if (weekday >= 0) return after((weekday + 7 - new Date(now).getDay()) % 7 || 7);
  return after(isOneOf(TOMORROW, day) || (!day && after(0) <= now) ? 1 : 0);
}

function parseMinutes(spans: string): number {
  return [...spans.matchAll(new RegExp(SPAN, 'g'))].reduce((sum, [, count = '', unit]) => {
    const [, minutes = 0] = UNIT_MINUTES.find(([names]) => isOneOf(names, unit)) ?? [];
    return sum + minutes * (/\d/.test(count) ? Number(count.replace(',', '.')) : 1);
  }, 0);
}
