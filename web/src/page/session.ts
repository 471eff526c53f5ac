// The page's side of the session: what the worker tells becomes signals, and what people do goes to the worker.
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
/** On its way into the browser's store. */
const written = signal<Unsent[]>([]);
/** What was written and is not on the record yet. */
export const unsent = computed(() => [...kept.value, ...written.value]);
/** The user's acknowledged changes that have no off-site copy yet. */
export const provisional = signal<ProvisionalMark[]>([]);

const roomSignals = new Map<string, Signal<Room | undefined>>();
/** Ascends whenever a room comes, goes or is listed otherwise. */
const roomList = signal(0);
export const rooms: ReadonlySignal<Room[]> = computed(() => {
  roomList.value;
  return [...roomSignals.values()].map(room => room.peek()).filter(room => room !== undefined);
});
/** Whether the person's rooms are known yet. */
export const roomsKnown = signal(false);

export function roomOf(id: string): Signal<Room | undefined> {
  let found = roomSignals.get(id);
  if (!found) {
    found = signal(undefined);
    roomSignals.set(id, found);
  }
  return found;
}

/** Adds up a number over all rooms as they stand now. */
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

/** What has just told that contents are gone for good: whoever still shows them takes them out. */
export const erased = signal<readonly EventJson[]>([]);

/** Whether a message is among them. */
export const isErased = (room = '', seq = ''): boolean =>
  erased.value.some(event => event.room === room && event.goneSeqs?.includes(seq));

/** These ascend whenever one of the person's own lists, or the account's settings, are to be read anew. */
export const savedChanges = signal(0);
export const scheduledChanges = signal(0);
export const unacknowledgedChanges = signal(0);
export const threadChanges = signal(0);
export const settingsChanges = signal(0);

/** The newest call of which this page is to tell. */
export const incomingCall = signal<EventJson | undefined>(undefined);

/** Who types, by room. */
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
  /** The newest seq that it has heard of. */
  readonly heard: number;
  told(told: { event?: EventJson; gap?: GapJson }[]): void;
  reset(): void;
}
const watchers = new Map<string, Set<Watcher>>();
let onNotify: (events: EventJson[]) => void = () => undefined;
let onRead: (room: string) => void = () => undefined;

interface Asked {
  /** It is said again to another worker: whatever changes something carries a request id. */
  message: ToWorker;
  resolve(body: never): void;
  reject(why: Refused): void;
}
const answers = new Map<number, Asked>();
let lastCall = 0;
/** By what the page has begun, should it have to begin again. */
let begun: Extract<ToWorker, { do: 'begin' }> | undefined;

/** How often the worker is asked whether it lives, and how often it may say nothing to that. */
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

/** The worker lives in the process of one of the tabs, and ends with it, or when the system wants its memory; nobody is told. All that this page
 * waits for is asked of another one, which may be that of the next tab by now. */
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
/** Whether it is the address of a router of this company's, each of which serves the same rooms. */
export const isOwn = (origin: string): boolean => origin === location.origin || routers.includes(origin);

/** Whose things this page has in its memory, whether they are still signed in or not. */
let owner = '';

/** Somebody else is here now. What was read for whoever was here before is in many places: a page that is loaded anew has none of it. */
function beginAnew(): void {
  me.value = '';
  // It lets in whoever was here before.
  sessionStorage.removeItem('hansard.token');
  // What was looked for stands after the question mark.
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
  // Who does not say so at once is taken for dead, and another page is asked.
  worker.post({ do: 'alive' });
  for (const event of news.notify) if (event.call) incomingCall.value = event;
  onNotify(news.notify);
}

/** All that decides where and how lists show a room. They are not drawn anew for every message. */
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

/** Somebody has just signed in by this page. Another person may still be here, such as who has sent the invitation. */
export function beginSignedIn(): void {
  // The token that the page had is somebody else's.
  begun = { do: 'begin' };
  worker.post({ do: 'begin', signedIn: true });
}

/** Calls the routers; comes back when the outcome is known. */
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

/** For what the page asks a router beside the session, such as files. Empty if nobody is signed in. */
export async function accessToken(): Promise<string> {
  return (await ask<{ token: string }>(id => ({ do: 'token', id }))).token;
}

/** A call that is refused where nobody answers it now, instead of being tried until somebody does. */
export function callOnce<Answer>(method: string, body: object): Promise<Answer> {
  return call(method, body, true);
}

/** What the company's rules want to know before something is done. */
export const question = signal<{ note: string; answer(yes: boolean): void } | undefined>(undefined);

/** Loads the code for offices. Resolves to nothing in a cluster without homes, or if loading fails. */
export const loadOffices = async () => office.peek() && import('./offices/offices.tsx').catch(() => undefined);

/** A request with an id of its own, for what changes something. Where the rules ask whether it is meant so, the person is asked. */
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
  /** Where its draft stood. */
  place?: string;
  /** What was refused, and is sent anew by this. */
  instead?: string;
  files?: readonly SentFile[] | undefined;
}

/** A store that says nothing for so long is broken. */
const PATIENCE_MS = 2000;

/** Keeps what was written in the browser's store, then has it sent. What that has no room for is sent all the same: it would only not outlive a
 * reload before it is there. Returns whether it was kept. */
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

/** Who notifies of messages, and takes that back once a room is read. */
export function notifyBy(notify: typeof onNotify, read: typeof onRead): void {
  onNotify = notify;
  onRead = read;
}

const people = new Map<string, Signal<PersonJson | undefined>>();
/** What the cluster does by itself has nobody's id. */
people.set('', signal({ name: 'Hansard' }));
const asked: string[] = [];

/** A person by id; read when first wanted, many at once. */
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
    // Signed out; the page asks anew after the next sign-in.
    for (const id of ids) people.delete(id);
  }
  if (asked.length) void readPeople();
}

/** Comes back once all of them are known. */
export async function meet(ids: readonly string[]): Promise<void> {
  const unknown = ids.filter(id => !people.get(id)?.peek()).slice(0, 1000);
  if (!unknown.length) return;
  const answer = await call<{ people?: PersonJson[] }>('PersonService/GetPeople', { ids: unknown });
  learnPeople(answer.people ?? []);
}

/** Reads a person again whose presence or profile may have changed. */
export function rereadPerson(id: string): void {
  staleProfiles.delete(id);
  if (people.get(id)?.peek() && asked.push(id) === 1) setTimeout(readPeople, 5);
}

/** Users who have connected or disconnected since their profile was loaded. */
const staleProfiles = new Set<string>();
whileActive(SELDOM_MS, () => staleProfiles.forEach(rereadPerson));

/** Names as they were last time, where there is no network. */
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
// Back from the browser's memory of pages: nothing that the page knew is sure any more.
addEventListener('pageshow', event => event.persisted && location.reload());
