// The browser's own store: what was written and is not on the record yet, drafts, and what one sees before there is a network.
import { type DBSchema, type IDBPDatabase, openDB } from 'idb';
import type { ListHistoryResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { Chosen } from '../model/mentions.ts';
import type { Room, Unsent } from './news.ts';

export interface Draft {
  person: string;
  /** A room's id, or a thread's place. */
  place: string;
  text: string;
  /** Whom it mentions, of those who were chosen from a list. */
  chosen?: readonly Chosen[] | undefined;
  /** The message whose text is being changed. */
  edits?: number | undefined;
  /** Until when its readers will be asked to confirm it. */
  acknowledgeBy?: string | undefined;
  /** It is a reply, of which the room gets a copy. */
  alsoToRoom?: boolean | undefined;
}

/** What was there last time. */
export interface Last {
  person: string;
  rooms: Room[];
}

interface Schema extends DBSchema {
  unsent: { key: number; value: Unsent; indexes: { id: string } };
  drafts: { key: [string, string]; value: Draft };
  last: { key: string; value: Last };
  history: { key: string; value: ListHistoryResponseJson };
  people: { key: string; value: PersonJson };
}

let opened: Promise<IDBPDatabase<Schema>> | undefined;

function open(): Promise<IDBPDatabase<Schema>> {
  opened ??= openDB<Schema>('hansard', 1, {
    upgrade(db) {
      db.createObjectStore('unsent', { keyPath: 'order', autoIncrement: true }).createIndex('id', 'id');
      db.createObjectStore('drafts', { keyPath: ['person', 'place'] });
      db.createObjectStore('last');
      db.createObjectStore('history');
      db.createObjectStore('people', { keyPath: 'id' });
    },
    terminated() {
      opened = undefined;
    },
  });
  return opened;
}

/** Keeps what is to be sent, and ends its draft in the same breath: a reload finds the one or the other, never both or none. */
export async function keepUnsent(unsent: Unsent, place: string, instead?: string): Promise<Unsent> {
  const tx = (await open()).transaction(['unsent', 'drafts'], 'readwrite', { durability: 'strict' });
  const order = tx.objectStore('unsent').add(unsent);
  void tx.objectStore('drafts').delete([unsent.person, place]);
  if (instead) void deleteById(tx.objectStore('unsent').index('id'), instead);
  await tx.done;
  return { ...unsent, order: await order };
}

async function deleteById(
  index: { openCursor(id: string): Promise<{ delete(): Promise<void> } | null> },
  id: string,
): Promise<void> {
  await (await index.openCursor(id))?.delete();
}

export async function dropUnsent(id: string): Promise<void> {
  const tx = (await open()).transaction('unsent', 'readwrite');
  await deleteById(tx.store.index('id'), id);
  await tx.done;
}

/** Takes the place of the entry with the same `order`. */
export async function replaceUnsent(unsent: Unsent): Promise<void> {
  await (await open()).put('unsent', unsent);
}

/** Replaces the entry with the same request id, or adds one. */
export async function saveUnsent({ order: _, ...unsent }: Unsent): Promise<void> {
  const tx = (await open()).transaction('unsent', 'readwrite', { durability: 'strict' });
  const order = await tx.store.index('id').getKey(unsent.id);
  await Promise.all([tx.store.put(order ? { ...unsent, order } : unsent), tx.done]);
}

export async function readUnsent(person: string): Promise<Unsent[]> {
  return (await (await open()).getAll('unsent')).filter(unsent => unsent.person === person);
}

export async function readDrafts(person: string): Promise<Draft[]> {
  return (await open()).getAll('drafts', IDBKeyRange.bound([person], [person, []]));
}

export async function keepDraft(draft: Draft): Promise<void> {
  const tx = (await open()).transaction('drafts', 'readwrite');
  void (draft.text || draft.edits || draft.acknowledgeBy
    ? tx.store.put(draft)
    : tx.store.delete([draft.person, draft.place]));
  // At once, as the page may be about to close.
  tx.commit();
  await tx.done;
}

export async function keepLast(last: Last): Promise<void> {
  await (await open()).put('last', last, 'last');
}

export async function readLast(): Promise<Last | undefined> {
  return (await open()).get('last', 'last');
}

export async function keepHistory(room: string, page: ListHistoryResponseJson): Promise<void> {
  await (await open()).put('history', page, room);
}

export async function readHistory(room: string): Promise<ListHistoryResponseJson | undefined> {
  return (await open()).get('history', room);
}

/** Takes out messages that are gone for good; without seqs all of the room's. */
export async function forgetMessages(room: string, seqs?: readonly string[]): Promise<void> {
  const tx = (await open()).transaction('history', 'readwrite');
  const page = await tx.store.get(room);
  const left = page?.events?.filter(({ seq = '' }) => seqs && !seqs.includes(seq)) ?? [];
  void (left.length ? tx.store.put({ ...page, events: left, reactions: [] }, room) : tx.store.delete(room));
  await tx.done;
}

export async function keepPeople(people: PersonJson[]): Promise<void> {
  const tx = (await open()).transaction('people', 'readwrite');
  for (const person of people) void tx.store.put(person);
  await tx.done;
}

export async function readPeople(): Promise<PersonJson[]> {
  return (await open()).getAll('people');
}

/** Nobody is signed in any more: what others wrote does not stay behind, what the person wrote does. */
export async function forgetOthers(): Promise<void> {
  const tx = (await open()).transaction(['last', 'history', 'people'], 'readwrite');
  for (const name of ['last', 'history', 'people'] as const) void tx.objectStore(name).clear();
  await tx.done;
}

/** Somebody signs out: nothing of theirs stays behind. */
export async function forgetPerson(person: string): Promise<void> {
  await forgetOthers();
  const unsent = await readUnsent(person);
  const tx = (await open()).transaction(['unsent', 'drafts'], 'readwrite');
  for (const { order } of unsent) void tx.objectStore('unsent').delete(order as number);
  void tx.objectStore('drafts').delete(IDBKeyRange.bound([person], [person, []]));
  await tx.done;
}
