// The messages that the reader keeps for later, and their reminders.
import { computed, effect, signal, untracked } from '@preact/signals';
import type { ListSavedResponseJson } from '../gen/hansard/v1/message_pb.ts';
import { askTime, clusterNow } from '../shared/clock.ts';
import type { EventJson } from '../shared/news.ts';
import { notifyOfReminder, takeBack } from './notify.ts';
import { messageOf } from './room/open-room.ts';
import { call, erased, isErased, link, me, request, savedChanges } from './session.ts';
import { say } from './ui/toast.tsx';
import { t } from './words.ts';

const PAGE = 1000;
/** A timer stands still while a laptop sleeps, and one of more than 24 days fires at once: the clock is looked at so often. */
const LOOK_MS = 15_000;

export interface Place {
  room: string;
  seq: string;
}

export interface Saved extends Place {
  /** Absent where it is not available any more. */
  event: EventJson | undefined;
  /** Milliseconds; 0: never. */
  remindAt: number;
}

/** The one that was saved last first; undefined until they are read. */
export const saved = signal<readonly Saved[] | undefined>(undefined);
/** Why they could not be read. Only their own page says so. */
export const savedFault = signal('');
/** Those whose time has come, the oldest reminder first. */
export const due = signal<readonly Saved[]>([]);
/** The message for which somebody is choosing a time. */
export const reminding = signal<Place | undefined>(undefined);

export const keyOf = ({ room, seq }: Place): string => `${room}/${seq}`;
const byKey = computed(() => new Map(saved.value?.map(one => [keyOf(one), one])));
export const savedAt = (place: Place): Saved | undefined => byKey.value.get(keyOf(place));

/** Without a time it has no reminder from now on. The session tells all its pages of the change, this one too. */
export function save({ room, seq }: Place, remindAt?: Date): Promise<unknown> {
  return request('MessageService/SaveMessage', { room, seq, ...(remindAt && { remindAt: remindAt.toISOString() }) });
}

export function unsave({ room, seq }: Place): Promise<unknown> {
  return request('MessageService/SaveMessage', { room, seq, remove: true });
}

let isReading = false;
let isStale = false;

/** One reading follows the other, so no answer overtakes a newer one, and all changes that come meanwhile cost one more. */
export async function readSaved(): Promise<void> {
  isStale = true;
  if (isReading) return;
  isReading = true;
  // By a wrong clock the wrong ones would be due.
  await askTime();
  while (isStale && me.peek()) {
    isStale = false;
    try {
      learn(await readPages());
      savedFault.value = '';
    } catch (error) {
      savedFault.value = messageOf(error);
    }
  }
  isReading = false;
}

async function readPages(): Promise<Saved[]> {
  const all = new Map<string, Saved>();
  let pageToken = '';
  do {
    const page = await call<ListSavedResponseJson>('MessageService/ListSaved', { pageSize: PAGE, pageToken });
    for (const { room = '', seq = '', event, remindAt } of page.messages ?? [])
      all.set(keyOf({ room, seq }), { room, seq, event, remindAt: remindAt ? Date.parse(remindAt) : 0 });
    pageToken = page.nextPageToken ?? '';
  } while (pageToken);
  return [...all.values()];
}

function learn(list: Saved[] | undefined): void {
  // What is due when the page opens has its number in the sidebar, and is no news at each reload.
  const isNews = saved.peek() !== undefined;
  saved.value = list;
  lookAtClock(isNews);
}

const tagOf = (one: Saved): string => `${keyOf(one)} ${one.remindAt}`;
let timer: ReturnType<typeof setTimeout> | undefined;

function lookAtClock(isNews = true): void {
  const now = clusterNow();
  const timed = (saved.peek() ?? []).filter(({ remindAt }) => remindAt).sort((a, b) => a.remindAt - b.remindAt);
  const come = timed.filter(({ remindAt }) => remindAt <= now);
  const next = timed[come.length];
  clearTimeout(timer);
  if (next) timer = setTimeout(() => lookAtClock(), Math.min(next.remindAt - now, LOOK_MS));

  const [before, after] = [due.peek().map(tagOf), come.map(tagOf)];
  if (come.length !== before.length || come.some((one, at) => one !== due.peek()[at])) due.value = come;
  for (const tag of before) if (!after.includes(tag)) void takeBack(tag);
  const fresh = after.findLast(tag => !before.includes(tag));
  if (!fresh || !isNews) return;
  const text = t('reminders-due', { due: come.length });
  say(text);
  void notifyOfReminder(text, fresh, come.at(-1)?.remindAt ?? 0);
}

/** The value of `savedChanges` at the last read. A reconnect does not by itself cause a read. */
let changesRead = 0;

effect(() => {
  if (!me.value) untracked(() => learn(undefined));
  else if (link.value === 'up' && changesRead !== savedChanges.value) {
    changesRead = savedChanges.value;
    void readSaved();
  }
});

effect(() => {
  if (!erased.value.length || !saved.peek()?.some(({ room, seq }) => isErased(room, seq))) return;
  untracked(() => learn(saved.peek()?.map(one => (isErased(one.room, one.seq) ? { ...one, event: undefined } : one))));
  // An answer that is under way may still have them.
  void readSaved();
});

for (const change of ['visibilitychange', 'focus']) addEventListener(change, () => lookAtClock());
