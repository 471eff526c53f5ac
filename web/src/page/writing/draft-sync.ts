// Keeps the drafts of rooms and threads the same on all of the user's devices. Texts are uploaded only when the user
// pauses or leaves, because every upload stays in the audit log.
import { computed, effect, signal, untracked } from '@preact/signals';
import type { ListDraftsResponseJson, SaveDraftResponseJson } from '../../gen/hansard/v1/draft_pb.ts';
import type { ListHistoryResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { NO_VERSION, nextStep, type SyncState, type Version } from '../../model/draft-sync.ts';
import { isRetryable, Refused } from '../../session/fault.ts';
import { generateId } from '../../shared/id.ts';
import { readDrafts, saveDraft } from '../../shared/store.ts';
import { drafted, draftOf, draftsLoaded, dropDraft, externalChanges, putDraft, SYNC_STATE } from '../drafts.ts';
import { autoSending } from '../files/attached.ts';
import { preferences } from '../preferences.ts';
import { mayPostIn } from '../room/actions.ts';
import { route } from '../route.ts';
import { callOnce, draftChanges, level, link, me, roomsKnown } from '../session.ts';
import { placeOf } from './places.ts';
import { coalesced } from './reading.ts';

const PAUSE_MS = 10_000;
const RETRY_MS = 30_000;
/** After this time, an upload that the server does not list has failed. */
const ATTEMPT_MS = 60_000;
const PAGE = 1000;

type States = Record<string, SyncState>;

/** By place. Tabs share the states through IndexedDB, and take turns to change them. */
export const syncStates = signal<States>({});
/** Whether the policy allows drafts on the server. Undefined until the drafts have been listed. */
export const isAllowed = signal<boolean | undefined>(undefined);
export const hasDraftSync = computed(() => level.value >= 4);
const isChosen = computed(() => preferences.value.syncDrafts === true && preferences.value.person === me.value);
const isOnline = computed(() => link.value === 'up' && hasDraftSync.value && roomsKnown.value);

let mustList = true;
let mustUpload = false;
let pause: ReturnType<typeof setTimeout> | undefined;
/** The places whose draft was sent or discarded, and the versions that the user has decided on, since the last run. */
const ended = new Set<string>();
const decided = new Map<string, Version>();

/** A message that waits for its uploads is still stored as a draft, but counts as sent. */
const isWaiting = (place: string): boolean => autoSending.peek().has(place);

export const localText = (place: string): string =>
  draftOf(place).text.trim() && !isWaiting(place) ? draftOf(place).text : '';

/** Edits and the drafts of dialogs have a suffix, and stay on the device. */
const localPlaces = (): string[] => [...drafted.peek()].filter(place => !place.includes('#') && !isWaiting(place));

const sync = coalesced(async () => {
  if (!me.peek() || !draftsLoaded.peek()) return;
  // Locks need a secure context. Without them, the server still refuses a save that is based on an old version.
  await (navigator.locks ? navigator.locks.request('hansard-drafts', run) : run()).catch(retryLater);
});

function retryLater(): void {
  mustList = true;
  uploadAfter(RETRY_MS);
}

function upload(): void {
  mustUpload = true;
  void sync();
}

function uploadAfter(ms: number): void {
  clearTimeout(pause);
  pause = setTimeout(upload, ms);
}

async function run(): Promise<void> {
  const person = me.peek();
  let stored = await readDrafts(person).then(
    all => all.find(({ place }) => place === SYNC_STATE)?.text ?? '',
    () => JSON.stringify(syncStates.peek()),
  );
  const states = JSON.parse(stored || '{}') as States;
  const store = async (): Promise<void> => {
    const used = Object.entries(states).filter(
      ([place, { base, remote, attempt, refused }]) =>
        base.seq || remote.seq || attempt || (refused && localText(place)),
    );
    const text = used.length ? JSON.stringify(Object.fromEntries(used)) : '';
    syncStates.value = JSON.parse(text || '{}') as States;
    // Signing out deletes the drafts. A state without them would look as if the user had discarded them.
    if (text === stored || me.peek() !== person) return;
    stored = text;
    await saveDraft({ person, place: SYNC_STATE, text }).catch(() => undefined);
  };

  for (const [place, state] of Object.entries(states)) {
    const base = decided.get(place);
    if (base) states[place] = { base, remote: state.remote };
    else if (ended.has(place) && localText(place) !== state.base.text) state.isEnded = true;
  }
  ended.clear();
  decided.clear();
  await store();
  if (!isOnline.peek()) return;
  if (mustList && isChosen.peek()) await list(states);

  const mayUpload = mustUpload;
  mustUpload = false;
  for (const place of new Set([...Object.keys(states), ...localPlaces()])) {
    if (me.peek() === person) await reconcile(states, place, mayUpload, store).catch(retryLater);
    await store();
  }
}

/** Asks the server whether drafts may be saved, without sending any text. */
export async function checkPolicy(): Promise<void> {
  if (isAllowed.peek() === undefined) await listPage(1, '').catch(() => undefined);
}

/** Returns nothing if the policy keeps drafts on devices. */
async function listPage(pageSize: number, pageToken: string): Promise<ListDraftsResponseJson | undefined> {
  try {
    const page = await callOnce<ListDraftsResponseJson>('MessageService/ListDrafts', { pageSize, pageToken });
    isAllowed.value = true;
    return page;
  } catch (error) {
    if (!(error instanceof Refused) || error.fault.reason !== 'DRAFTS_OFF') throw error;
    isAllowed.value = false;
    return undefined;
  }
}

async function list(states: States): Promise<void> {
  mustList = false;
  const found = new Map<string, Version>();
  let [pageToken, isComplete] = ['', true];
  do {
    const page = await listPage(PAGE, pageToken);
    if (!page) return;
    for (const { room, threadSeq, seq, text = '' } of page.drafts ?? [])
      found.set(placeOf(room, threadSeq), { seq: Number(seq), text });
    pageToken = page.nextPageToken ?? '';
    isComplete &&= !page.incomplete;
  } while (pageToken);
  for (const place of new Set([...Object.keys(states), ...found.keys()])) {
    const remote = found.get(place) ?? (isComplete ? NO_VERSION : undefined);
    if (!remote) continue;
    const state = states[place] ?? { base: NO_VERSION };
    const { attempt } = state as Partial<SyncState>;
    const isLive = attempt && (attempt.text === remote.text || Date.now() - attempt.time < ATTEMPT_MS);
    states[place] = { ...state, remote, attempt: isLive ? attempt : undefined };
  }
}

async function reconcile(states: States, place: string, mayUpload: boolean, store: () => Promise<void>): Promise<void> {
  const state = states[place] ?? { base: NO_VERSION, remote: NO_VERSION };
  const { remote, isEnded } = state;
  const mayBeLost = !remote.seq && state.base.seq > 0 && localText(place);
  const isLost = mayBeLost && (await wasLost(place, state.base.seq));
  const local = localText(place);
  const step = isLost ? 'rebase' : nextStep(state, local);
  if (step === 'adopt') {
    if (isWaiting(place)) return;
    states[place] = { base: remote, remote };
    if (remote.text) putDraft(place, { ...draftOf(place), text: remote.text, chosen: [] });
    else dropDraft(place);
    return;
  }
  // Even if syncing is off by now, a draft that was uploaded earlier is cleared when it is sent.
  const isSaved = step === 'save' && mayUpload && isChosen.peek() && isAllowed.peek() && mayPostIn(place);
  if (step === 'rebase') {
    states[place] = { base: remote, remote, isEnded: isEnded && remote.seq > 0 && local !== remote.text };
  } else if (step === 'clear' || isSaved) {
    const text = isSaved ? local : '';
    states[place] = text ? { ...state, attempt: { text, time: Date.now() } } : state;
    await store();
    states[place] = await save(place, state, text);
  } else return;
  // A save needs no further step: a text that has changed since then waits for the next pause.
  if (!isSaved && states[place] !== state) await reconcile(states, place, mayUpload, store);
}

/** Whether a version is missing because of a failover or a restore, and not because another device cleared it. */
async function wasLost(place: string, seq: number): Promise<boolean> {
  const body = { room: place.split('/')[0], afterSeq: String(seq - 1), pageSize: 1 };
  try {
    const { gaps = [] } = await callOnce<ListHistoryResponseJson>('MessageService/ListHistory', body);
    return gaps.some(({ reason, fromSeq }) => reason === 'GAP_REASON_LOST' && Number(fromSeq) <= seq);
  } catch (error) {
    if (!(error instanceof Refused) || isRetryable(error.fault)) throw error;
    return false;
  }
}

/** Returns the new state. Throws if the outcome is unknown. */
async function save(place: string, state: SyncState, text: string): Promise<SyncState> {
  const [room, threadSeq] = place.split('/');
  const body = { requestId: generateId(), room, threadSeq, text, replacesSeq: String(state.base.seq) };
  try {
    const { commit } = await callOnce<SaveDraftResponseJson>('MessageService/SaveDraft', body);
    const saved = text ? { seq: Number(commit?.seq), text } : NO_VERSION;
    return { base: saved, remote: saved };
  } catch (error) {
    if (!(error instanceof Refused) || isRetryable(error.fault)) throw error;
    const { reason } = error.fault;
    if (reason === 'DRAFTS_OFF') isAllowed.value = false;
    if (reason === 'DRAFT_CHANGED' && isChosen.peek() && isAllowed.peek()) {
      mustList = true;
      upload();
      return state;
    }
    if (text) return reason === 'DRAFTS_OFF' ? state : { ...state, refused: { text, reason } };
    // The server's version is no longer the one that was sent here, or its room is gone.
    if (reason === 'DRAFT_CHANGED' || reason === 'ROOM_UNKNOWN') return { base: NO_VERSION, remote: NO_VERSION };
    throw error;
  }
}

/** Ends a conflict: the text on this device, as it is now, replaces the server's version. */
export function overrule(place: string, remote: Version): void {
  decided.set(place, remote);
  syncStates.value = { ...syncStates.peek(), [place]: { base: remote, remote } };
  upload();
}

let written = new Set<string>();
effect(() => {
  for (const cause of [drafted, autoSending]) cause.value;
  const now = new Set(localPlaces());
  const gone = [...written].filter(place => !now.has(place));
  written = now;
  for (const place of gone) ended.add(place);
  if (gone.length) untracked(() => void sync());
});

effect(() => {
  for (const cause of [draftChanges, isChosen, draftsLoaded]) cause.value;
  mustList = true;
  untracked(() => void sync());
});

effect(() => {
  for (const cause of [isOnline, isChosen, draftsLoaded]) cause.value;
  route();
  // The policy may have changed in the meantime.
  if (!isOnline.peek() && isAllowed.peek() === false) mustList = true;
  untracked(upload);
});

effect(() => {
  if (externalChanges.value) uploadAfter(PAUSE_MS);
});
addEventListener('input', ({ target }) => target instanceof HTMLTextAreaElement && uploadAfter(PAUSE_MS));
addEventListener('visibilitychange', () => document.hidden && upload());
