// What is being written, by place: kept in the browser's store with every keystroke, one write at a time, and the same in all tabs.
import { effect, signal } from '@preact/signals';
import { type Draft, keepDraft, readDrafts } from '../shared/store.ts';
import { me } from './session.ts';

export type Writing = Omit<Draft, 'person' | 'place'>;

interface Told {
  person: string;
  place: string;
  writing?: Writing | undefined;
}

/** Where a page that goes leaves what the store has not taken yet: this one alone is written at once. */
const LEFT = 'hansard-drafts';

const writings = new Map<string, Writing>();
const waiting = new Set<string>();
let isWriting = false;

/** Places with a draft, for the list of rooms. */
export const drafted = signal<ReadonlySet<string>>(new Set());
/** Ascends once the drafts of another time are there. */
export const draftsRead = signal(0);
/** Ascends when a draft has become another one by something else than typing here. */
export const refilled = signal(0);

/** Where a change of a message stands, beside the new text of the same place. */
export const editIn = (place: string): string => `${place}#edit`;

const tabs = new BroadcastChannel('hansard-drafts');
tabs.onmessage = ({ data: { person, place, writing } }: MessageEvent<Told>) => {
  if (person !== me.peek()) return;
  if (writing) writings.set(place, writing);
  else writings.delete(place);
  show();
  refilled.value++;
};

effect(() => {
  const person = me.value;
  writings.clear();
  if (person) void read(person);
});

addEventListener('pagehide', () => {
  if (!isWriting) return;
  try {
    sessionStorage.setItem(LEFT, JSON.stringify({ person: me.peek(), writings: [...writings] }));
  } catch {
    // Neither store takes anything.
  }
});

async function read(person: string): Promise<void> {
  const left = JSON.parse(sessionStorage.getItem(LEFT) ?? '{}') as { person?: string; writings?: [string, Writing][] };
  sessionStorage.removeItem(LEFT);
  if (left.person === person) for (const [place, writing] of left.writings ?? []) setDraft(place, writing);
  for (const { place, person: _, ...writing } of await readDrafts(person).catch(() => []))
    if (!writings.has(place)) writings.set(place, writing);
  show();
  draftsRead.value++;
}

export function draftOf(place: string): Writing {
  return writings.get(place) ?? { text: '' };
}

/** The text has been kept elsewhere; its draft ended with that. */
export function endDraft(place: string): void {
  if (!writings.delete(place)) return;
  waiting.delete(place);
  show();
  tabs.postMessage({ person: me.peek(), place } satisfies Told);
}

export function setDraft(place: string, writing: Writing): void {
  const before = writings.get(place);
  // Whoever changes a message may take out all of it first.
  const isAny = writing.text.trim().length > 0 || Boolean(writing.edits || writing.acknowledgeBy || writing.alsoToRoom);
  if (isAny) writings.set(place, writing);
  else writings.delete(place);
  if (!before !== !isAny || before?.edits !== writing.edits) show();
  tabs.postMessage({ person: me.peek(), place, writing: isAny ? writing : undefined } satisfies Told);
  waiting.add(place);
  if (!isWriting) void write();
}

/** Puts a text into the field of a place, whatever stands there. */
export function putDraft(place: string, writing: Writing): void {
  setDraft(place, writing);
  refilled.value++;
}

/** Puts a text into the field of a place, before what stands there. */
export function addToDraft(place: string, { text, chosen = [], acknowledgeBy }: Writing): void {
  const draft = draftOf(place);
  const start = draft.text ? `${text.trimEnd()}\n\n` : text;
  const moved = (draft.chosen ?? []).map(({ id, from, to }) => ({
    id,
    from: from + start.length,
    to: to + start.length,
  }));
  putDraft(place, {
    ...draft,
    text: start + draft.text,
    chosen: [...chosen, ...moved],
    acknowledgeBy: acknowledgeBy ?? draft.acknowledgeBy,
  });
}

/** Gives up what was written. */
export function dropDraft(place: string): void {
  setDraft(place, { text: '' });
  refilled.value++;
}

function show(): void {
  drafted.value = new Set(writings.keys());
}

async function write(): Promise<void> {
  isWriting = true;
  for (const place of waiting) {
    waiting.delete(place);
    // A store that takes nothing costs the draft at the next reload, and nothing now.
    await keepDraft({ person: me.peek(), place, ...draftOf(place) }).catch(() => undefined);
  }
  isWriting = false;
}
