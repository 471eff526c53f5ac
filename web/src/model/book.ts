// Parses the policy as the servers format it, and evaluates it for pairs of segments. In that format each value is JSON
// on its own line. Hand-written policies may look different, and are parsed only by the servers.

export const ZONES = ['inside', 'dmz', 'outside'] as const;
export type Zone = (typeof ZONES)[number];
const EVERYBODY = 'everybody';

export interface Segment {
  name: string;
  groups: string[];
  /** User names or ids. */
  people: string[];
}

export interface Rule {
  effect: 'wall' | 'contacts' | 'open';
  name: string;
  between: string[];
  and: string[];
  note: string;
}

export interface Book {
  segments: Segment[];
  rules: Rule[];
  /** The names of the content rules that hold messages for review. */
  holding: string[];
}

export type Meeting = 'free' | 'ask' | 'never';

export interface Verdict {
  meeting: Meeting;
  /** Absent if no rule matches the pair. */
  rule?: Rule;
}

type Chapter = Record<string, unknown>;

const HEAD = /^\[(\[?)(\w+)(?:\.("(?:[^"\\]|\\.)*"))?\]+$/;
/** The keys that are parsed in a TOML table. */
const VALUE = /^(name|groups|people|between|and|note|answer) = (.*)$/;

export function readBook(text: string): Book {
  const book: Book = { segments: [], rules: [], holding: [] };
  let chapter: Chapter = {};
  const end = (): void => {
    const { kind, name = '', answer } = chapter;
    const list = (key: string): string[] => (chapter[key] as string[] | undefined) ?? [];
    if (kind === 'segments') {
      book.segments.push({ name: String(name), groups: list('groups'), people: list('people') });
    } else if (kind === 'wall' || kind === 'contacts' || kind === 'open') {
      const note = String(chapter.note ?? '');
      book.rules.push({ effect: kind, name: String(name), between: list('between'), and: list('and'), note });
    } else if (kind === 'content' && answer === 'hold') {
      book.holding.push(String(name));
    }
  };
  for (const line of text.split('\n')) {
    const head = HEAD.exec(line);
    const [, key = '', value = ''] = VALUE.exec(line) ?? [];
    if (head) {
      end();
      chapter = { kind: head[2], ...(head[3] ? { name: JSON.parse(head[3]) } : {}) };
    } else if (key) {
      chapter[key] = JSON.parse(value);
    }
  }
  end();
  return book;
}

const isOn = (side: readonly string[], who: ReadonlySet<string>): boolean =>
  side.some(name => name === EVERYBODY || who.has(name));

/**
 * Evaluates the policy for two users, given their segments and zones. As on the servers, information barriers take
 * precedence, followed by `open` rules.
 */
export function judge({ rules }: Book, one: ReadonlySet<string>, other: ReadonlySet<string>): Verdict {
  const found = rules.filter(
    ({ between, and }) => (isOn(between, one) && isOn(and, other)) || (isOn(between, other) && isOn(and, one)),
  );
  const first = (effect: Rule['effect']): Rule | undefined => found.find(rule => rule.effect === effect);
  const by = (meeting: Meeting, rule: Rule | undefined): Verdict => (rule ? { meeting, rule } : { meeting });
  const [wall, open, contacts] = [first('wall'), first('open'), first('contacts')];
  if (wall) return by('never', wall);
  if (open) return by('free', open);
  return by(contacts || one.has('outside') || other.has('outside') ? 'ask' : 'free', contacts);
}

/** Returns the distinct verdicts for two audiences. There are several only if the verdict depends on the zone. */
export function judgeAll(book: Book, one: Kind, other: Kind): Verdict[] {
  const found = new Map<string, Verdict>();
  for (const zone of one.zones) {
    for (const another of other.zones) {
      const verdict = judge(book, new Set([one.name, zone]), new Set([other.name, another]));
      found.set(`${verdict.meeting} ${verdict.rule?.name}`, verdict);
    }
  }
  return [...found.values()];
}

/** A segment or zone that the policy refers to by name, with the zones of its users. */
export interface Kind {
  name: string;
  zones: readonly Zone[];
}

/** Returns the zones and segments that the policy's communication rules distinguish. */
export function kindsOf({ segments, rules }: Book, zonesOf: (segment: Segment) => readonly Zone[]): Kind[] {
  const named = new Set(rules.flatMap(({ between, and }) => [...between, ...and]));
  return [
    ...ZONES.filter(zone => zone !== 'dmz' || named.has(zone)).map(zone => ({ name: zone, zones: [zone] })),
    ...segments.filter(({ name }) => named.has(name)).map(segment => ({ name: segment.name, zones: zonesOf(segment) })),
  ];
}
