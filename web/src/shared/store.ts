// The IndexedDB database, with the outbox, drafts, and the data shown before the network is available.
import { type DBSchema, type IDBPDatabase, openDB } from 'idb';
import type { ListHistoryResponseJson } from '../gen/hansard/v1/message_pb.ts';
import type { PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { PickedMention } from '../model/mentions.ts';
import type { Room, Unsent } from './messages.ts';

export interface Draft {
  person: string;
  /** A room id, or the key of a thread. */
  place: string;
  text: string;
  /** The mentions that were picked from the suggestions. */
  chosen?: readonly PickedMention[] | undefined;
  /** The seq of the message being edited. */
  edits?: number | undefined;
  /** The deadline for read confirmations. */
  acknowledgeBy?: string | undefined;
  /** Whether the reply is also sent to the room. */
  alsoToRoom?: boolean | undefined;
}

export interface LastVisit {
  person: string;
  rooms: Room[];
}

interface Schema extends DBSchema {
  unsent: { key: number; value: Unsent; indexes: { id: string } };
  drafts: { key: [string, string]; value: Draft };
  last: { key: string; value: LastVisit };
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

/** Adds a change to the outbox and deletes its draft in one transaction, so that a reload finds exactly one of them. */
export async function addUnsent(unsent: Unsent, place: string, replacesId?: string): Promise<Unsent> {
  const tx = (await open()).transaction(['unsent', 'drafts'], 'readwrite', { durability: 'strict' });
  const order = tx.objectStore('unsent').add(unsent);
  void tx.objectStore('drafts').delete([unsent.person, place]);
  if (replacesId) void deleteById(tx.objectStore('unsent').index('id'), replacesId);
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

/** Replaces the entry with the same `order`. */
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

export async function saveDraft(draft: Draft): Promise<void> {
  const tx = (await open()).transaction('drafts', 'readwrite');
  void (draft.text || draft.edits || draft.acknowledgeBy
    ? tx.store.put(draft)
    : tx.store.delete([draft.person, draft.place]));
  // Commit immediately, because the page may be about to close.
  tx.commit();
  await tx.done;
}

export async function saveLastVisit(last: LastVisit): Promise<void> {
  await (await open()).put('last', last, 'last');
}

export async function readLastVisit(): Promise<LastVisit | undefined> {
  return (await open()).get('last', 'last');
}

export async function saveHistory(room: string, page: ListHistoryResponseJson): Promise<void> {
  await (await open()).put('history', page, room);
}

export async function readHistory(room: string): Promise<ListHistoryResponseJson | undefined> {
  return (await open()).get('history', room);
}

/** Removes erased messages from the cached history. Without `seqs`, removes all of the room's messages. */
export async function forgetMessages(room: string, seqs?: readonly string[]): Promise<void> {
  const tx = (await open()).transaction('history', 'readwrite');
  const page = await tx.store.get(room);
  const remaining = page?.events?.filter(({ seq = '' }) => seqs && !seqs.includes(seq)) ?? [];
  void (remaining.length ? tx.store.put({ ...page, events: remaining, reactions: [] }, room) : tx.store.delete(room));
  await tx.done;
}

export async function savePeople(people: PersonJson[]): Promise<void> {
  const tx = (await open()).transaction('people', 'readwrite');
  for (const person of people) void tx.store.put(person);
  await tx.done;
}

export async function readPeople(): Promise<PersonJson[]> {
  return (await open()).getAll('people');
}

/** Clears the cached data when the signed-in user changes. Drafts and the outbox are kept. */
export async function clearCaches(): Promise<void> {
  const tx = (await open()).transaction(['last', 'history', 'people'], 'readwrite');
  for (const name of ['last', 'history', 'people'] as const) void tx.objectStore(name).clear();
  await tx.done;
}

/** Clears the cached data, and the user's drafts and outbox, when they sign out. */
export async function forgetPerson(person: string): Promise<void> {
  await clearCaches();
  const unsent = await readUnsent(person);
  const tx = (await open()).transaction(['unsent', 'drafts'], 'readwrite');
  for (const { order } of unsent) void tx.objectStore('unsent').delete(order as number);
  void tx.objectStore('drafts').delete(IDBKeyRange.bound([person], [person, []]));
  await tx.done;
}
