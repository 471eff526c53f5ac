// Drafts by room or thread. Each keystroke is saved to IndexedDB, one write at a time, and broadcast to other tabs.
import { effect, signal } from '@preact/signals';
import { type Draft, keepDraft, readDrafts } from '../shared/store.ts';
import { me } from './session.ts';

export type Writing = Omit<Draft, 'person' | 'place'>;

interface Told {
  person: string;
  place: string;
  writing?: Writing | undefined;
}

/**
 * The sessionStorage key for drafts that are unsaved when the page unloads. Unlike IndexedDB, it writes synchronously.
 */
const LEFT = 'hansard-drafts';

const writings = new Map<string, Writing>();
const waiting = new Set<string>();
let isWriting = false;

/** The places that have a draft, for the room list. */
export const drafted = signal<ReadonlySet<string>>(new Set());
/** Incremented when the stored drafts have been loaded. */
export const draftsRead = signal(0);
/** Incremented when a draft changes for any reason other than typing in this tab. */
export const refilled = signal(0);

/** Returns the draft key for editing a message, which is separate from the draft of a new message in the same place. */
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
    // Both kinds of storage are unavailable.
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

/** Removes a draft from memory after its text has moved to the outbox. */
export function endDraft(place: string): void {
  if (!writings.delete(place)) return;
  waiting.delete(place);
  show();
  tabs.postMessage({ person: me.peek(), place } satisfies Told);
}

export function setDraft(place: string, writing: Writing): void {
  const before = writings.get(place);
  // An empty draft is kept during an edit, because the user may delete all text before retyping it.
  const isAny = writing.text.trim().length > 0 || Boolean(writing.edits || writing.acknowledgeBy || writing.alsoToRoom);
  if (isAny) writings.set(place, writing);
  else writings.delete(place);
  if (!before !== !isAny || before?.edits !== writing.edits) show();
  tabs.postMessage({ person: me.peek(), place, writing: isAny ? writing : undefined } satisfies Told);
  waiting.add(place);
  if (!isWriting) void write();
}

/** Replaces a draft, and updates its input field. */
export function putDraft(place: string, writing: Writing): void {
  setDraft(place, writing);
  refilled.value++;
}

/** Prepends text to a draft, and updates its input field. */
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

/** Discards a draft, and clears its input field. */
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
    // If the write fails, the draft is lost only at the next reload.
    await keepDraft({ person: me.peek(), place, ...draftOf(place) }).catch(() => undefined);
  }
  isWriting = false;
}
