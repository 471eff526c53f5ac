// The page's side of the session: turns the worker's updates into signals, and sends the user's actions to the worker.
import { batch, computed, effect, type ReadonlySignal, type Signal, signal } from '@preact/signals';
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import { inboxCount, isHighlighted, needsAttention } from '../model/sidebar.ts';
import type { Fault } from '../session/fault.ts';
import { CONFIRM, Refused } from '../session/fault.ts';
import { generateId } from '../shared/id.ts';
import type {
  EventJson,
  LinkState,
  Presence,
  Room,
  RoomUpdate,
  SentFile,
  ToPage,
  ToWorker,
  Unsent,
  Update,
} from '../shared/messages.ts';
import { isUnlisted } from '../shared/messages.ts';
import type { ProvisionalMark } from '../shared/provisional.ts';
import { addUnsent, readPeople as readCachedPeople, savePeople } from '../shared/store.ts';
import { isIdle, SLOW_POLL_MS, updateIdle, whileActive } from './activity.ts';
import { createProfiles } from './profiles.ts';
import { route } from './route.ts';
import { sessionWorker } from './trusted.ts';

const TYPING_MS = 6000;
/** The first feature level at which routers report changes of profiles. */
const PROFILE_CHANGES_LEVEL = 4;

export const link = signal<LinkState>('connecting');
export const signInFault = signal<Fault | undefined>(undefined);
export const me = signal('');
/** The cluster's feature level; 0 if the router does not report it. */
export const level = signal(0);
export const office = signal<Update['office']>(undefined);
const outbox = signal<Unsent[]>([]);
/** Changes that the worker's outbox has not accepted yet. */
const storing = signal<Unsent[]>([]);
/** The user's changes that are not committed yet. */
export const unsent = computed(() => [
  // A retry may have the id of the entry that it replaces.
  ...outbox.value.filter(old => storing.value.every(({ id }) => id !== old.id)),
  ...storing.value,
]);
/** The user's acknowledged changes that have no off-site copy yet. */
export const provisional = signal<ProvisionalMark[]>([]);

const roomSignals = new Map<string, Signal<Room | undefined>>();
/** Incremented when a room is added or removed, or its listing changes. */
const roomList = signal(0);
export const rooms: ReadonlySignal<Room[]> = computed(() => {
  roomList.value;
  return [...roomSignals.values()].map(room => room.peek()).filter(room => room !== undefined);
});
export const roomsKnown = signal(false);

export function roomOf(id: string): Signal<Room | undefined> {
  let found = roomSignals.get(id);
  if (!found) {
    found = signal(undefined);
    roomSignals.set(id, found);
  }
  return found;
}

/** Sums a value over the current state of all rooms. */
export const sumOverRooms = (count: (room: Room) => number): number =>
  rooms.value.reduce((sum, room) => sum + count(roomOf(room.id).value ?? room), 0);

export const unreadInInbox = (): number => sumOverRooms(inboxCount);

const presences = new Map<string, Signal<Presence | undefined>>();
export function presenceOf(person: string): Signal<Presence | undefined> {
  let found = presences.get(person);
  if (!found) {
    found = signal(undefined);
    presences.set(person, found);
  }
  return found;
}

/** The latest erasure and expiry events. Components that show the affected content must remove it. */
export const erased = signal<readonly EventJson[]>([]);

/** Whether the latest erasure events include this message. */
export const isErased = (room = '', seq = ''): boolean =>
  erased.value.some(event => event.room === room && event.goneSeqs?.includes(seq));

/** Whether the worker has reported which of the user's lists have items. */
export const listsKnown = signal(false);
/** Each of these is incremented when the corresponding list, or the account's settings, must be loaded. */
export const savedChanges = signal(0);
export const scheduledChanges = signal(0);
export const draftChanges = signal(0);
export const unacknowledgedChanges = signal(0);
export const threadChanges = signal(0);
export const settingsChanges = signal(0);

/** The latest voice or video call that this page should ring for. */
export const incomingCall = signal<EventJson | undefined>(undefined);

/** The users who are typing, by room. */
export const typing = signal<ReadonlyMap<string, readonly string[]>>(new Map());

function setTyping(room: string, person: string, isActive: boolean): void {
  const next = new Map(typing.peek());
  const others = (next.get(room) ?? []).filter(other => other !== person);
  next.set(room, isActive ? [...others, person] : others);
  typing.value = next;
}

const typingEnds = new Map<string, ReturnType<typeof setTimeout>>();
function onTyping(room: string, person: string): void {
  const key = `${room} ${person}`;
  clearTimeout(typingEnds.get(key));
  typingEnds.set(
    key,
    setTimeout(() => setTyping(room, person, false), TYPING_MS),
  );
  if (!typing.peek().get(room)?.includes(person)) setTyping(room, person, true);
}

export interface Watcher {
  /** The last seq that the watcher has received. */
  readonly lastSeq: number;
  onEvents(items: RoomUpdate[]): void;
  reset(): void;
}
const watchers = new Map<string, Set<Watcher>>();
let onNotify: (events: EventJson[]) => void = () => undefined;
let onRead: (room: string) => void = () => undefined;

interface PendingCall {
  /** Resent if the worker is replaced. That is safe, because every change carries a request id. */
  message: ToWorker;
  resolve(body: never): void;
  reject(error: Refused): void;
}
const pendingCalls = new Map<number, PendingCall>();
let lastCall = 0;
/** The `begin` message, kept for resending to a replacement worker. */
let beginMessage: Extract<ToWorker, { do: 'begin' }> | undefined;

/** The heartbeat interval, and the number of missed replies after which the worker is replaced. */
const HEARTBEAT_MS = 2500;
const MAX_MISSED_HEARTBEATS = 3;
let missedHeartbeats = 0;
let worker = connect();

interface Port {
  post(message: ToWorker): void;
  close(): void;
}

function connect(): Port {
  const onMessage = ({ data }: MessageEvent<ToPage>): void => {
    missedHeartbeats = 0;
    if ('alive' in data) return;
    if ('news' in data) return applyUpdate(data.news);
    const pending = pendingCalls.get(data.answer);
    pendingCalls.delete(data.answer);
    if (data.fault) pending?.reject(new Refused(data.fault));
    else pending?.resolve(data.body as never);
  };
  if ('SharedWorker' in window) {
    const { port } = new SharedWorker(sessionWorker, { type: 'module' });
    port.onmessage = onMessage;
    const close = (): void => {
      port.onmessage = null;
      port.postMessage({ do: 'leave' } satisfies ToWorker);
      port.close();
    };
    return { post: message => port.postMessage(message), close };
  }
  const own = new Worker(sessionWorker, { type: 'module' });
  own.onmessage = onMessage;
  return { post: message => own.postMessage(message), close: () => own.terminate() };
}

setInterval(() => {
  if (missedHeartbeats++ >= MAX_MISSED_HEARTBEATS) replaceWorker();
  updateIdle();
  worker.post({ do: 'alive' });
}, HEARTBEAT_MS);

/**
 * Replaces the worker, and resends everything that is pending. A worker dies without notice when the tab that hosts it
 * closes, or when the system needs memory. The replacement may already have been started by another tab.
 */
function replaceWorker(): void {
  missedHeartbeats = 0;
  worker.close();
  worker = connect();
  if (beginMessage) worker.post(beginMessage);
  rereadPerson();
  // The new worker assumes that this page's lists are empty.
  for (const changes of [savedChanges, scheduledChanges, unacknowledgedChanges]) changes.value++;
  reportVisibility();
  for (const [room, all] of watchers) {
    if (all.size) worker.post({ do: 'watch', room, after: Math.min(...[...all].map(({ lastSeq }) => lastSeq)) });
  }
  for (const unsent of [...outbox.peek(), ...storing.peek()])
    if (!unsent.refused && !unsent.seq) worker.post({ do: 'send', unsent });
  for (const { message } of pendingCalls.values()) worker.post(message);
}

let routers: readonly string[] = [];
/** Whether an origin belongs to one of the company's routers, which all serve the same rooms. */
export const isOwnOrigin = (origin: string): boolean => origin === location.origin || routers.includes(origin);

/** The user whose data this page holds in memory, even after they have signed out. */
let owner = '';

/**
 * Reloads the page after the user has changed. That is the only reliable way to drop all of the previous user's data.
 */
function reloadForNewUser(): void {
  me.value = '';
  // This token authenticates the previous user.
  sessionStorage.removeItem('hansard.token');
  // Drop the query string, which may contain the previous user's search.
  location.replace(location.origin + location.pathname);
}

function applyUpdate(update: Update): void {
  if (update.me && owner && update.me !== owner) return reloadForNewUser();
  owner = update.me || owner;
  batch(() => {
    if (update.link) {
      link.value = update.link;
      signInFault.value = update.fault;
    }
    if (update.me !== undefined && update.me !== me.peek()) {
      me.value = update.me;
      for (const room of roomSignals.values()) room.value = undefined;
      roomsKnown.value = update.listed ?? false;
      roomList.value++;
    }
    level.value = update.level ?? level.peek();
    if (update.routers) routers = update.routers;
    if ('office' in update) office.value = update.office;
    if (update.listed) roomsKnown.value = true;
    if (update.rooms) applyRooms(update.rooms);
    for (const id of update.gone ?? []) roomOf(id).value = undefined;
    if (update.gone) roomList.value++;
    if (update.synced) listsKnown.value = true;
    if (update.savedChanged) savedChanges.value++;
    if (update.scheduledChanged) scheduledChanges.value++;
    if (update.draftsChanged) draftChanges.value++;
    if (update.unacknowledgedChanged) unacknowledgedChanges.value++;
    if (update.threadsChanged) threadChanges.value++;
    if (update.settingsChanged) settingsChanges.value++;
    if (update.unsent) outbox.value = update.unsent;
    const marks = update.provisional;
    if (marks && (marks.length || provisional.peek().length)) provisional.value = marks;
    if (update.taken) storing.value = storing.value.filter(({ id }) => !update.taken?.includes(id));
    for (const [person, presence] of update.presence ?? []) {
      presenceOf(person).value = presence;
      if (level.peek() >= PROFILE_CHANGES_LEVEL) continue;
      // An out-of-office note is part of the profile. Merely connecting or disconnecting does not change it.
      const before = peekPerson(person)?.absence?.availability;
      if (/BUSY|AWAY/.test(presence.availability + before) && presence.availability !== 'AVAILABILITY_OFFLINE')
        rereadPerson(person);
    }
    update.stalePeople?.forEach(rereadPerson);
    for (const { room, person } of update.typing ?? []) onTyping(room, person);
    for (const id of update.reset ?? []) for (const watcher of watchers.get(id) ?? []) watcher.reset();
    const gone = (update.events ?? []).flatMap(({ event }) => (event?.goneSeqs?.length ? event : []));
    if (gone.length) erased.value = gone;
    const eventsByRoom = Map.groupBy(update.events ?? [], ({ room }) => room);
    for (const [id, events] of eventsByRoom) {
      for (const { event } of events) {
        if (event?.kind === 'message' && event.sender) setTyping(id, event.sender, false);
      }
      for (const watcher of watchers.get(id) ?? []) watcher.onEvents(events);
    }
  });
  if (!update.notify) return;
  // Confirm immediately, or the worker assumes that this page is dead and asks another page.
  worker.post({ do: 'alive' });
  for (const event of update.notify) if (event.call) incomingCall.value = event;
  onNotify(update.notify);
}

/** The fields that determine how a room is listed. Lists re-render only when these change, not for every message. */
const listingOf = (room: Room): string =>
  [
    room.name,
    room.peers,
    room.visibility,
    room.closed,
    isHighlighted(room),
    needsAttention(room),
    isUnlisted(room),
  ].join();

function applyRooms(changed: Room[]): void {
  let isListChanged = false;
  for (const room of changed) {
    const known = roomOf(room.id);
    const before = known.peek();
    isListChanged ||= !before || listingOf(before) !== listingOf(room);
    known.value = room;
    if (before?.unread && !room.unread) onRead(room.id);
  }
  if (isListChanged) roomList.value++;
}

export function begin(token?: string): void {
  beginMessage = { do: 'begin', token };
  worker.post(beginMessage);
}

/** Starts a session after a sign-in on this page. Another user, such as the inviter, may still have been signed in. */
export function beginSignedIn(): void {
  // Discard the page's token, which belongs to the previous user.
  beginMessage = { do: 'begin' };
  worker.post({ do: 'begin', signedIn: true });
}

/** Calls a method on the routers. Settles when the outcome is known. */
export function call<Result>(method: string, body: object, once = false): Promise<Result> {
  return callWorker(id => ({ do: 'call', id, method, body, once }));
}

function callWorker<Result>(toMessage: (id: number) => ToWorker): Promise<Result> {
  return new Promise((resolve, reject) => {
    const message = toMessage(++lastCall);
    pendingCalls.set(lastCall, { message, resolve, reject });
    worker.post(message);
  });
}

/**
 * Returns a token for HTTP requests outside the session, such as for files. It is empty if no user is signed in. Also
 * returns the WebSocket URL of the session's router, unless that is the page's own router.
 */
export const httpAccess = (): Promise<[token: string, alternate?: string]> => callWorker(id => ({ do: 'token', id }));

/** Like `call`, but fails on a transient error instead of retrying. */
export function callOnce<Result>(method: string, body: object): Promise<Result> {
  return call(method, body, true);
}

/** The pending confirmation prompt, for example a warning from the policy. */
export const question = signal<{ note: string; answer(yes: boolean): void } | undefined>(undefined);

/** Loads the chunk for offices. Resolves to undefined if the cluster has no home offices, or if loading fails. */
export const loadOffices = async () => office.peek() && import('./offices/offices.tsx').catch(() => undefined);

/** Sends a change with a new request id. If the policy requires confirmation, asks the user and resends it. */
export async function request<Result>(method: string, body: object): Promise<Result> {
  try {
    const response = await call<Result & object>(method, { requestId: generateId(), ...body });
    void loadOffices().then(offices => offices?.warnIfRevoked(method, body, response));
    return response;
  } catch (error) {
    if (!(error instanceof Refused) || error.fault.reason !== CONFIRM) throw error;
    const { note = '' } = error.fault;
    const isConfirmed = await new Promise<boolean>(resolve => {
      question.value = { note, answer: resolve };
    });
    question.value = undefined;
    if (!isConfirmed) throw error;
    return call<Result>(method, { ...body, requestId: generateId(), confirmed: true });
  }
}

interface SendOptions {
  /** The key of the draft to delete. */
  place?: string;
  /** The id of the refused change that this change replaces. */
  replacesId?: string;
  /** The request id, if an earlier attempt with it may have been committed. */
  id?: string | undefined;
  files?: readonly SentFile[] | undefined;
}

/** Storage that does not respond within this time is considered broken. */
const STORE_TIMEOUT_MS = 2000;

/**
 * Stores a change in the outbox, and has the worker send it. If it cannot be stored, it is still sent, but does not
 * survive a reload. Returns whether it was stored.
 */
export async function send(
  room: string,
  method: string,
  body: Unsent['body'],
  { place = '', replacesId, id = generateId(), files = [] }: SendOptions = {},
): Promise<boolean> {
  const peer = roomOf(room).peek()?.peer;
  const fresh: Unsent = { id, person: me.peek(), room, peer, method, body, files, written: Date.now() };
  storing.value = [...storing.value, fresh];
  const timeout = new Promise<Unsent>(resolve => setTimeout(() => resolve(fresh), STORE_TIMEOUT_MS));
  const stored = await Promise.race([addUnsent(fresh, place, replacesId).catch(() => fresh), timeout]);
  if (replacesId) forget(replacesId);
  worker.post({ do: 'send', unsent: stored });
  return stored !== fresh;
}

export function forget(id: string): void {
  worker.post({ do: 'forget', id });
}

export function watch(room: string, after: number, watcher: Watcher): void {
  watchers.set(room, (watchers.get(room) ?? new Set()).add(watcher));
  worker.post({ do: 'watch', room, after });
}

export function unwatch(room: string, watcher: Watcher): void {
  const others = watchers.get(room);
  if (!others?.delete(watcher) || others.size) return;
  worker.post({ do: 'unwatch', room });
}

let lastTyping = 0;
export function sendTyping(room: string): void {
  if (Date.now() - lastTyping < 3000) return;
  lastTyping = Date.now();
  worker.post({ do: 'typing', room });
}

export function setPresence(presence: Extract<ToWorker, { do: 'presence' }>): void {
  worker.post(presence);
}

export function signOut(): void {
  worker.post({ do: 'sign-out' });
}

export function refresh(): void {
  worker.post({ do: 'refresh' });
}

/** Registers the handlers that show notifications, and that close them once a room is read. */
export function setNotificationHandlers(notify: typeof onNotify, read: typeof onRead): void {
  onNotify = notify;
  onRead = read;
}

export const { personOf, loadPeople, rereadPerson, cachePeople, peekPerson } = createProfiles(async ids => {
  const { people = [] } = await call<{ people?: PersonJson[] }>('PersonService/GetPeople', { ids });
  void savePeople(people).catch(() => undefined);
  return people;
});

// Clusters below feature level 4 report no changes, and no cluster reports the start of another user's absence.
whileActive(SLOW_POLL_MS, rereadPerson);

/** Shows the cached profiles if the session is not up yet. They are still read once it is. */
setTimeout(async () => {
  if (link.peek() !== 'up')
    cachePeople((await readCachedPeople().catch(() => [])).filter(({ id = '' }) => !peekPerson(id)));
}, 300);

function reportVisibility(): void {
  const [page, room = ''] = route();
  const sees = page === 'rooms' && !document.hidden && document.hasFocus() ? room : '';
  worker.post({ do: 'look', visible: !document.hidden, sees, idle: isIdle.value });
}
effect(reportVisibility);
for (const change of ['visibilitychange', 'focus', 'blur']) addEventListener(change, reportVisibility);
addEventListener('pagehide', () => worker.post({ do: 'leave' }));
// A page restored from the back/forward cache has stale state, so reload it.
addEventListener('pageshow', event => event.persisted && location.reload());
