// The page's side of the session: turns the worker's updates into signals, and sends the user's actions to the worker.
import { batch, computed, effect, type ReadonlySignal, type Signal, signal } from '@preact/signals';
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import { hasNews, inboxCount, isForReader, standsFirst } from '../model/sidebar.ts';
import type { Fault } from '../session/fault.ts';
import { CONFIRM, Refused } from '../session/fault.ts';
import { drawId } from '../shared/id.ts';
import type {
  EventJson,
  GapJson,
  LinkState,
  News,
  Presence,
  Room,
  SentFile,
  ToPage,
  ToWorker,
  Unsent,
} from '../shared/news.ts';
import type { ProvisionalMark } from '../shared/provisional.ts';
import { keepPeople, keepUnsent, readPeople as readKeptPeople } from '../shared/store.ts';
import { SELDOM_MS, whileActive } from './activity.ts';
import { route } from './route.ts';
import { sessionWorker } from './trusted.ts';

const TYPING_MS = 6000;

export const link = signal<LinkState>('connecting');
export const signInFault = signal<Fault | undefined>(undefined);
export const me = signal('');
/** The cluster's feature level; 0 if the router does not report it. */
export const level = signal(0);
export const office = signal<News['office']>(undefined);
const kept = signal<Unsent[]>([]);
/** Changes that the worker's outbox has not accepted yet. */
const written = signal<Unsent[]>([]);
/** The user's changes that are not committed yet. */
export const unsent = computed(() => [...kept.value, ...written.value]);
/** The user's acknowledged changes that have no off-site copy yet. */
export const provisional = signal<ProvisionalMark[]>([]);

const roomSignals = new Map<string, Signal<Room | undefined>>();
/** Incremented when a room is added or removed, or its listing changes. */
const roomList = signal(0);
export const rooms: ReadonlySignal<Room[]> = computed(() => {
  roomList.value;
  return [...roomSignals.values()].map(room => room.peek()).filter(room => room !== undefined);
});
/** Whether the user's rooms have been loaded. */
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

/** Each of these is incremented when the corresponding list, or the account's settings, must be reloaded. */
export const savedChanges = signal(0);
export const scheduledChanges = signal(0);
export const unacknowledgedChanges = signal(0);
export const threadChanges = signal(0);
export const settingsChanges = signal(0);

/** The latest call that this page should ring for. */
export const incomingCall = signal<EventJson | undefined>(undefined);

/** The users who are typing, by room. */
export const typing = signal<ReadonlyMap<string, readonly string[]>>(new Map());

function isTyping(room: string, person: string, is: boolean): void {
  const now = new Map(typing.peek());
  const others = (now.get(room) ?? []).filter(other => other !== person);
  now.set(room, is ? [...others, person] : others);
  typing.value = now;
}

const typingEnds = new Map<string, ReturnType<typeof setTimeout>>();
function heardTyping(room: string, person: string): void {
  const key = `${room} ${person}`;
  clearTimeout(typingEnds.get(key));
  typingEnds.set(
    key,
    setTimeout(() => isTyping(room, person, false), TYPING_MS),
  );
  if (!typing.peek().get(room)?.includes(person)) isTyping(room, person, true);
}

export interface Watcher {
  /** The last seq that the watcher has received. */
  readonly heard: number;
  told(told: { event?: EventJson; gap?: GapJson }[]): void;
  reset(): void;
}
const watchers = new Map<string, Set<Watcher>>();
let onNotify: (events: EventJson[]) => void = () => undefined;
let onRead: (room: string) => void = () => undefined;

interface Asked {
  /** Resent if the worker is replaced. That is safe, because every change carries a request id. */
  message: ToWorker;
  resolve(body: never): void;
  reject(why: Refused): void;
}
const answers = new Map<number, Asked>();
let lastCall = 0;
/** The `begin` message, kept for resending to a replacement worker. */
let begun: Extract<ToWorker, { do: 'begin' }> | undefined;

/** The heartbeat interval, and the number of missed replies after which the worker is replaced. */
const BEAT_MS = 2500;
const MOST_SILENT = 3;
let unanswered = 0;
let worker = connect();

interface Port {
  post(message: ToWorker): void;
  close(): void;
}

function connect(): Port {
  const hear = ({ data }: MessageEvent<ToPage>): void => {
    unanswered = 0;
    if ('alive' in data) return;
    if ('news' in data) return hearNews(data.news);
    const waiting = answers.get(data.answer);
    answers.delete(data.answer);
    if (data.fault) waiting?.reject(new Refused(data.fault));
    else waiting?.resolve(data.body as never);
  };
  if ('SharedWorker' in window) {
    const { port } = new SharedWorker(sessionWorker, { type: 'module' });
    port.onmessage = hear;
    const close = (): void => {
      port.onmessage = null;
      port.postMessage({ do: 'leave' } satisfies ToWorker);
      port.close();
    };
    return { post: message => port.postMessage(message), close };
  }
  const own = new Worker(sessionWorker, { type: 'module' });
  own.onmessage = hear;
  return { post: message => own.postMessage(message), close: () => own.terminate() };
}

setInterval(() => {
  if (unanswered++ >= MOST_SILENT) takeOver();
  worker.post({ do: 'alive' });
}, BEAT_MS);

/**
 * Replaces the worker, and resends everything that is pending. A worker dies without notice when the tab that hosts it
 * closes, or when the system needs memory. The replacement may already have been started by another tab.
 */
function takeOver(): void {
  unanswered = 0;
  worker.close();
  worker = connect();
  if (begun) worker.post(begun);
  tellLook();
  for (const [room, all] of watchers) {
    if (all.size) worker.post({ do: 'watch', room, after: Math.min(...[...all].map(({ heard }) => heard)) });
  }
  for (const unsent of [...kept.peek(), ...written.peek()])
    if (!unsent.refused && !unsent.seq) worker.post({ do: 'send', unsent });
  for (const { message } of answers.values()) worker.post(message);
}

let routers: readonly string[] = [];
/** Whether an origin belongs to one of the company's routers, which all serve the same rooms. */
export const isOwn = (origin: string): boolean => origin === location.origin || routers.includes(origin);

/** The user whose data this page holds in memory, even after they have signed out. */
let owner = '';

/**
 * Reloads the page after the user has changed. That is the only reliable way to drop all of the previous user's data.
 */
function beginAnew(): void {
  me.value = '';
  // This token authenticates the previous user.
  sessionStorage.removeItem('hansard.token');
  // Drop the query string, which may contain the previous user's search.
  location.replace(location.origin + location.pathname);
}

function hearNews(news: News): void {
  if (news.me && owner && news.me !== owner) return beginAnew();
  owner = news.me || owner;
  batch(() => {
    if (news.link) {
      link.value = news.link;
      signInFault.value = news.fault;
    }
    if (news.me !== undefined && news.me !== me.peek()) {
      me.value = news.me;
      for (const room of roomSignals.values()) room.value = undefined;
      roomsKnown.value = news.listed ?? false;
      roomList.value++;
    }
    level.value = news.level ?? level.peek();
    if (news.routers) routers = news.routers;
    if ('office' in news) office.value = news.office;
    if (news.listed) roomsKnown.value = true;
    if (news.rooms) hearRooms(news.rooms);
    for (const id of news.gone ?? []) roomOf(id).value = undefined;
    if (news.gone) roomList.value++;
    if (news.savedChanged) savedChanges.value++;
    if (news.scheduledChanged) scheduledChanges.value++;
    if (news.unacknowledgedChanged) unacknowledgedChanges.value++;
    if (news.threadsChanged) threadChanges.value++;
    if (news.settingsChanged) settingsChanges.value++;
    if (news.unsent) kept.value = news.unsent;
    const marks = news.provisional;
    if (marks && (marks.length || provisional.peek().length)) provisional.value = marks;
    if (news.taken) written.value = written.value.filter(({ id }) => !news.taken?.includes(id));
    for (const [person, presence] of news.presence ?? []) {
      presenceOf(person).value = presence;
      // An out-of-office note is part of the profile. Merely connecting or disconnecting does not change it.
      const before = people.get(person)?.peek()?.absence?.availability;
      if (/BUSY|AWAY/.test(presence.availability + before) && presence.availability !== 'AVAILABILITY_OFFLINE')
        rereadPerson(person);
      else if (people.get(person)?.peek()) staleProfiles.add(person);
    }
    for (const { room, person } of news.typing ?? []) heardTyping(room, person);
    for (const id of news.reset ?? []) for (const watcher of watchers.get(id) ?? []) watcher.reset();
    const gone = (news.events ?? []).flatMap(({ event }) => (event?.goneSeqs?.length ? event : []));
    if (gone.length) erased.value = gone;
    const told = Map.groupBy(news.events ?? [], ({ room }) => room);
    for (const [id, events] of told) {
      for (const { event } of events) {
        if (event?.kind === 'message' && event.sender) isTyping(id, event.sender, false);
      }
      for (const watcher of watchers.get(id) ?? []) watcher.told(events);
    }
  });
  if (!news.notify) return;
  // Confirm immediately, or the worker assumes that this page is dead and asks another page.
  worker.post({ do: 'alive' });
  for (const event of news.notify) if (event.call) incomingCall.value = event;
  onNotify(news.notify);
}

/** The fields that determine how a room is listed. Lists re-render only when these change, not for every message. */
const listingOf = (room: Room): string =>
  [room.name, room.peers, room.visibility, room.closed, hasNews(room), isForReader(room), standsFirst(room)].join();

function hearRooms(changed: Room[]): void {
  let isOther = false;
  for (const room of changed) {
    const known = roomOf(room.id);
    const before = known.peek();
    isOther ||= !before || listingOf(before) !== listingOf(room);
    known.value = room;
    if (before?.unread && !room.unread) onRead(room.id);
  }
  if (isOther) roomList.value++;
}

export function begin(token?: string): void {
  begun = { do: 'begin', token };
  worker.post(begun);
}

/** Starts a session after a sign-in on this page. Another user, such as the inviter, may still have been signed in. */
export function beginSignedIn(): void {
  // Discard the page's token, which belongs to the previous user.
  begun = { do: 'begin' };
  worker.post({ do: 'begin', signedIn: true });
}

/** Calls a method on the routers. Settles when the outcome is known. */
export function call<Answer>(method: string, body: object, once = false): Promise<Answer> {
  return ask(id => ({ do: 'call', id, method, body, once }));
}

function ask<Answer>(say: (id: number) => ToWorker): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const message = say(++lastCall);
    answers.set(lastCall, { message, resolve, reject });
    worker.post(message);
  });
}

/** Returns a token for HTTP requests outside the session, such as for files. Empty if no user is signed in. */
export async function accessToken(): Promise<string> {
  return (await ask<{ token: string }>(id => ({ do: 'token', id }))).token;
}

/** Like `call`, but fails on a transient error instead of retrying. */
export function callOnce<Answer>(method: string, body: object): Promise<Answer> {
  return call(method, body, true);
}

/** The pending confirmation prompt, for example a warning from the policy. */
export const question = signal<{ note: string; answer(yes: boolean): void } | undefined>(undefined);

/** Loads the code for offices. Resolves to nothing in a cluster without homes, or if loading fails. */
export const loadOffices = async () => office.peek() && import('./offices/offices.tsx').catch(() => undefined);

/** Sends a change with a new request id. If the policy requires confirmation, asks the user and resends it. */
export async function request<Answer>(method: string, body: object): Promise<Answer> {
  try {
    const answer = await call<Answer & object>(method, { requestId: drawId(), ...body });
    void loadOffices().then(offices => offices?.warnIfRevoked(method, body, answer));
    return answer;
  } catch (error) {
    if (!(error instanceof Refused) || error.fault.reason !== CONFIRM) throw error;
    const { note = '' } = error.fault;
    const isMeant = await new Promise<boolean>(answer => {
      question.value = { note, answer };
    });
    question.value = undefined;
    if (!isMeant) throw error;
    return call<Answer>(method, { ...body, requestId: drawId(), confirmed: true });
  }
}

interface Sending {
  /** The key of the draft to delete. */
  place?: string;
  /** The id of the refused change that this change replaces. */
  instead?: string;
  files?: readonly SentFile[] | undefined;
}

/** Storage that does not respond within this time is considered broken. */
const PATIENCE_MS = 2000;

/**
 * Stores a change in the outbox, and has the worker send it. If it cannot be stored, it is still sent, but does not
 * survive a reload. Returns whether it was stored.
 */
export async function send(
  room: string,
  method: string,
  body: Unsent['body'],
  { place = '', instead, files = [] }: Sending = {},
): Promise<boolean> {
  const id = drawId();
  const peer = roomOf(room).peek()?.peer;
  const fresh: Unsent = { id, person: me.peek(), room, peer, method, body, files, written: Date.now() };
  written.value = [...written.value, fresh];
  const late = new Promise<Unsent>(resolve => setTimeout(() => resolve(fresh), PATIENCE_MS));
  const stored = await Promise.race([keepUnsent(fresh, place, instead).catch(() => fresh), late]);
  if (instead) forget(instead);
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
export function tellTyping(room: string): void {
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
export function notifyBy(notify: typeof onNotify, read: typeof onRead): void {
  onNotify = notify;
  onRead = read;
}

const people = new Map<string, Signal<PersonJson | undefined>>();
/** The cluster's own actions have an empty user id. */
people.set('', signal({ name: 'Hansard' }));
const asked: string[] = [];

/** Returns a signal with a user's profile. Profiles are loaded on first use, in batches. */
export function personOf(id: string): Signal<PersonJson | undefined> {
  let found = people.get(id);
  if (!found) {
    found = signal(undefined);
    people.set(id, found);
    if (!asked.length) setTimeout(readPeople, 5);
    asked.push(id);
  }
  return found;
}

async function readPeople(): Promise<void> {
  const ids = asked.splice(0, 1000);
  try {
    const answer = await call<{ people?: PersonJson[] }>('PersonService/GetPeople', { ids });
    learnPeople(answer.people ?? []);
    void keepPeople(answer.people ?? []).catch(() => undefined);
  } catch {
    // Signed out. The profiles are requested again after the next sign-in.
    for (const id of ids) people.delete(id);
  }
  if (asked.length) void readPeople();
}

/** Loads the profiles of these users that are not known yet. */
export async function meet(ids: readonly string[]): Promise<void> {
  const unknown = ids.filter(id => !people.get(id)?.peek()).slice(0, 1000);
  if (!unknown.length) return;
  const answer = await call<{ people?: PersonJson[] }>('PersonService/GetPeople', { ids: unknown });
  learnPeople(answer.people ?? []);
}

/** Reloads a user whose presence or profile may have changed. */
export function rereadPerson(id: string): void {
  staleProfiles.delete(id);
  if (people.get(id)?.peek() && asked.push(id) === 1) setTimeout(readPeople, 5);
}

/** Users who have connected or disconnected since their profile was loaded. */
const staleProfiles = new Set<string>();
whileActive(SELDOM_MS, () => staleProfiles.forEach(rereadPerson));

/** Falls back to the cached profiles if the session is not up yet. */
setTimeout(async () => {
  if (link.peek() !== 'up')
    learnPeople((await readKeptPeople().catch(() => [])).filter(({ id }) => !people.get(id ?? '')?.peek()));
}, 300);

export function learnPeople(found: PersonJson[]): void {
  batch(() => {
    for (const person of found) {
      const id = person.id as string;
      const known = people.get(id);
      if (known) known.value = person;
      else people.set(id, signal(person));
    }
  });
}

function tellLook(): void {
  const [page, room = ''] = route();
  const sees = page === 'rooms' && !document.hidden && document.hasFocus() ? room : '';
  worker.post({ do: 'look', visible: !document.hidden, sees });
}
effect(tellLook);
for (const change of ['visibilitychange', 'focus', 'blur']) addEventListener(change, tellLook);
addEventListener('pagehide', () => worker.post({ do: 'leave' }));
// A page restored from the back/forward cache has stale state, so reload it.
addEventListener('pageshow', event => event.persisted && location.reload());
