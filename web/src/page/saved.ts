// The user's saved messages and their reminders.
import { computed, effect, signal, untracked } from '@preact/signals';
import type { ListSavedResponseJson } from '../gen/hansard/v1/message_pb.ts';
import { isHistoryUnavailable } from '../session/fault.ts';
import { clusterNow, ensureClockSynced } from '../shared/clock.ts';
import type { EventJson } from '../shared/messages.ts';
import { closeNotification, notifyOfReminder } from './notify.ts';
import { messageOf } from './room/open-room.ts';
import { call, erased, isErased, link, listsKnown, me, request, savedChanges } from './session.ts';
import { showToast } from './ui/toast.tsx';
import { t } from './words.ts';

const PAGE = 1000;
/** The longest timer used. Timers pause while a laptop sleeps, and fire immediately if longer than 24 days. */
const MAX_TIMER_MS = 15_000;
/** The delay before the list is loaded again while archived history is unavailable. */
const RETRY_MS = 30_000;

export interface Place {
  room: string;
  seq: string;
}

export interface Saved extends Place {
  /** Undefined if the message is no longer available. */
  event: EventJson | undefined;
  /** In milliseconds. 0 means no reminder. */
  remindAt: number;
}

/** The most recently saved message first. Undefined until loaded. */
export const saved = signal<readonly Saved[] | undefined>(undefined);
/** The error from loading the list. It is shown only on the saved messages page. */
export const savedFault = signal('');
/** The messages whose reminder is due, oldest first. */
export const due = signal<readonly Saved[]>([]);
/** The message for which the reminder dialog is open. */
export const reminding = signal<Place | undefined>(undefined);

export const keyOf = ({ room, seq }: Place): string => `${room}/${seq}`;
const byKey = computed(() => new Map(saved.value?.map(item => [keyOf(item), item])));
export const savedAt = (place: Place): Saved | undefined => byKey.value.get(keyOf(place));

/** Saves a message. Without `remindAt`, clears its reminder. The worker notifies all pages, including this page. */
export function save({ room, seq }: Place, remindAt?: Date): Promise<unknown> {
  return request('MessageService/SaveMessage', { room, seq, ...(remindAt && { remindAt: remindAt.toISOString() }) });
}

export function unsave({ room, seq }: Place): Promise<unknown> {
  return request('MessageService/SaveMessage', { room, seq, remove: true });
}

let isReading = false;
let isStale = false;
let retryTimer: ReturnType<typeof setTimeout> | undefined;

/** Reloads the list. Loads run one at a time, so responses stay in order; calls during a load cause one more load. */
export async function readSaved(): Promise<void> {
  isStale = true;
  if (isReading) return;
  isReading = true;
  // A wrong local clock would make the wrong reminders due.
  await ensureClockSynced();
  while (isStale && me.peek()) {
    isStale = false;
    clearTimeout(retryTimer);
    try {
      setSaved(await readPages());
      savedFault.value = '';
    } catch (error) {
      savedFault.value = messageOf(error);
      // Reminders need the list, even if its page is not open.
      if (isHistoryUnavailable(error)) retryTimer = setTimeout(readSaved, RETRY_MS);
    }
  }
  isReading = false;
}

async function readPages(): Promise<Saved[]> {
  const all = new Map<string, Saved>();
  let pageToken = '';
  do {
    const page = await call<ListSavedResponseJson>('MessageService/ListSaved', { pageSize: PAGE, pageToken });
    for (const { room = '', seq = '', event, remindAt } of page.messages ?? []) {
      // A deleted message never comes back. If it cannot be removed now, the next load tries again.
      if (event && !event.text) unsave({ room, seq }).catch(() => undefined);
      else all.set(keyOf({ room, seq }), { room, seq, event, remindAt: remindAt ? Date.parse(remindAt) : 0 });
    }
    pageToken = page.nextPageToken ?? '';
  } while (pageToken);
  return [...all.values()];
}

function setSaved(list: Saved[] | undefined): void {
  // Reminders that are already due on page load are counted in the sidebar, but not announced on every reload.
  const shouldAnnounce = saved.peek() !== undefined;
  saved.value = list;
  updateDue(shouldAnnounce);
}

const tagOf = (item: Saved): string => `${keyOf(item)} ${item.remindAt}`;
let timer: ReturnType<typeof setTimeout> | undefined;

function updateDue(shouldAnnounce = true): void {
  const now = clusterNow();
  const timed = (saved.peek() ?? []).filter(({ remindAt }) => remindAt).sort((a, b) => a.remindAt - b.remindAt);
  const dueNow = timed.filter(({ remindAt }) => remindAt <= now);
  const next = timed[dueNow.length];
  clearTimeout(timer);
  if (next) timer = setTimeout(() => updateDue(), Math.min(next.remindAt - now, MAX_TIMER_MS));

  const [before, after] = [due.peek().map(tagOf), dueNow.map(tagOf)];
  if (dueNow.length !== before.length || dueNow.some((item, at) => item !== due.peek()[at])) due.value = dueNow;
  for (const tag of before) if (!after.includes(tag)) void closeNotification(tag);
  const fresh = after.findLast(tag => !before.includes(tag));
  if (!fresh || !shouldAnnounce) return;
  const text = t('reminders-due', { due: dueNow.length });
  showToast(text);
  void notifyOfReminder(text, fresh, dueNow.at(-1)?.remindAt ?? 0);
}

/** The value of `savedChanges` at the last read. A reconnect does not by itself cause a read. */
let changesRead = 0;

effect(() => {
  if (!me.value) untracked(() => setSaved(undefined));
  else if (link.value === 'up' && changesRead !== savedChanges.value) {
    changesRead = savedChanges.value;
    void readSaved();
  } else if (listsKnown.value && !savedChanges.value) saved.value = saved.peek() ?? [];
});

effect(() => {
  if (!erased.value.length || !saved.peek()?.some(({ room, seq }) => isErased(room, seq))) return;
  untracked(() =>
    setSaved(saved.peek()?.map(item => (isErased(item.room, item.seq) ? { ...item, event: undefined } : item))),
  );
  // A response in flight may still contain the erased messages.
  void readSaved();
});

for (const change of ['visibilitychange', 'focus']) addEventListener(change, () => updateDue());
