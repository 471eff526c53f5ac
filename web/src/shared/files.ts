// Stores unsent attachments in a separate IndexedDB database, so that uploads resume after a reload.
import { type DBSchema, type IDBPDatabase, openDB } from 'idb';
import type { SentFile } from './messages.ts';

export interface StoredFile extends SentFile {
  id: string;
  person: string;
  place: string;
  /** Absent once the upload is complete. */
  file?: File | undefined;
  /** Increases in the order in which files were attached. */
  order: number;
  /** Whether the message is sent automatically when its uploads complete. */
  goes: boolean;
}

interface Schema extends DBSchema {
  files: { key: string; value: StoredFile };
}

let opened: Promise<IDBPDatabase<Schema>> | undefined;

function open(): Promise<IDBPDatabase<Schema>> {
  opened ??= openDB<Schema>('hansard-files', 1, {
    upgrade(db) {
      db.createObjectStore('files', { keyPath: 'id' });
    },
    terminated() {
      opened = undefined;
    },
  });
  return opened;
}

export async function storeFile(file: StoredFile): Promise<void> {
  await (await open()).put('files', file);
}

export async function changeFile(id: string, changed: Partial<StoredFile>): Promise<void> {
  const tx = (await open()).transaction('files', 'readwrite');
  const stored = await tx.store.get(id);
  // The file may be missing because it was too large for the browser's storage.
  if (stored) void tx.store.put({ ...stored, ...changed });
  await tx.done;
}

export async function dropFile(id: string): Promise<void> {
  await (await open()).delete('files', id);
}

export async function isFileStored(id: string): Promise<boolean> {
  return (await (await open()).getKey('files', id)) !== undefined;
}

export async function readFiles(person: string): Promise<StoredFile[]> {
  const all = await (await open()).getAll('files');
  return all.filter(stored => stored.person === person).sort((a, b) => a.order - b.order);
}

export async function forgetFiles(person: string): Promise<void> {
  for (const { id } of await readFiles(person)) await dropFile(id);
}
