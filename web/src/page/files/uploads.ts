// Uploads attachments a few at a time, and resumes them after network failures and reloads.
import { effect, signal, untracked } from '@preact/signals';
import { formatSize } from '../../model/size.ts';
import { changeFile, dropFile, isFileStored, readFiles, type StoredFile, storeFile } from '../../shared/files.ts';
import { generateId } from '../../shared/id.ts';
import type { SentFile } from '../../shared/messages.ts';
import { draftOf, draftsLoaded, externalChanges } from '../drafts.ts';
import { readMembers } from '../room/members.ts';
import { sendDraft } from '../room/sending.ts';
import { maxFileBytes } from '../server.ts';
import { link, me } from '../session.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { type Attachment, attached, autoSending, HAS_FILES_KEY } from './attached.ts';
import { cancel, create, PermanentError, resume, UploadGoneError } from './tus.ts';

const MAX_FILES = 10;
const MAX_CONCURRENT = 3;
const MAX_BACKOFF_MS = 15_000;

/** The contents of the files that are not completely uploaded. */
const files = new Map<string, File>();
const inFlight = new Map<string, AbortController>();
/** The ids of files restored from an earlier visit. Other tabs may have restored the same files. */
const restored = new Set<string>();
let lastOrder = 0;

function update(id: string, changed: Partial<Attachment>): void {
  attached.value = attached.value.map(attachment =>
    attachment.id === id ? { ...attachment, ...changed } : attachment,
  );
}

function toAttachment({ id, place, name, type, size, upload, file }: StoredFile): Attachment {
  const isPicture = file && /^image\/(png|jpeg|gif|webp|avif)$/.test(type);
  return {
    id,
    place,
    name,
    type,
    size,
    upload,
    state: file ? 'sending' : 'done',
    sent: signal(file ? 0 : size),
    picture: isPicture ? URL.createObjectURL(file) : '',
  };
}

export function add(place: string, chosen: readonly File[]): void {
  const freeSlots = MAX_FILES - attached.peek().filter(attachment => attachment.place === place).length;
  if (chosen.length > freeSlots) showToast(t('files-most', { most: MAX_FILES }));
  for (const file of chosen.slice(0, freeSlots)) {
    if (file.size > maxFileBytes.peek()) {
      showToast(t('file-too-large', { name: file.name, most: formatSize(maxFileBytes.peek()) }));
      continue;
    }
    const stored = begin(place, { name: file.name, type: file.type, size: file.size, upload: '' }, file);
    files.set(stored.id, file);
  }
  startUploads();
}

export function addUploaded(place: string, sent: readonly SentFile[]): void {
  for (const file of sent) begin(place, file);
}

function begin(place: string, about: SentFile, file?: File): StoredFile {
  lastOrder = Math.max(lastOrder + 1, Date.now());
  const stored: StoredFile = {
    ...about,
    id: generateId(),
    person: me.peek(),
    place,
    file,
    order: lastOrder,
    goes: false,
  };
  attached.value = [...attached.value, toAttachment(stored)];
  // A file that does not fit in the browser's storage is still uploaded, but does not survive a reload.
  localStorage.setItem(HAS_FILES_KEY, '1');
  void storeFile(stored).catch(() => undefined);
  return stored;
}

/** Restores the attachments of an earlier visit. */
export async function restore(person: string): Promise<void> {
  const shown = new Set(attached.peek().map(({ id }) => id));
  const found = (await readFiles(person)).filter(({ id }) => !shown.has(id));
  if (!found.length && !shown.size) localStorage.removeItem(HAS_FILES_KEY);
  for (const { id, file } of found) {
    restored.add(id);
    if (file) files.set(id, file);
  }
  attached.value = [...found.map(toAttachment), ...attached.value];
  autoSending.value = new Set([...autoSending.value, ...found.filter(({ goes }) => goes).map(({ place }) => place)]);
  startUploads();
  for (const place of autoSending.value) void sendIfReady(place);
}

function startUploads(): void {
  for (const { id, state } of attached.peek()) {
    if (inFlight.size >= MAX_CONCURRENT) return;
    if (state === 'sending' && !inFlight.has(id)) void run(id);
  }
}

async function run(id: string): Promise<void> {
  const stop = new AbortController();
  inFlight.set(id, stop);
  // If another tab is uploading this file, wait for its lock, and then find the upload complete.
  const task = (): Promise<void> => upload(id, stop.signal);
  try {
    await (navigator.locks ? navigator.locks.request(`upload ${id}`, { signal: stop.signal }, task) : task());
  } catch (error) {
    if (!stop.signal.aborted) {
      const fault = error instanceof PermanentError ? error.fault : { code: 2, reason: '', message: String(error) };
      update(id, { state: 'refused', refused: fault });
      // The user must decide whether to send the message without this file.
      const place = attached.peek().find(attachment => attachment.id === id)?.place;
      if (place) setAutoSend(place, false);
    }
  }
  inFlight.delete(id);
  startUploads();
}

async function upload(id: string, stop: AbortSignal): Promise<void> {
  const file = files.get(id) as File;
  for (let tries = 0; ; tries++) {
    const attachment = attached.peek().find(attachment => attachment.id === id);
    if (!attachment) return;
    try {
      const address = attachment.upload || (await create(attachment.place.split('/')[0] ?? '', file, stop));
      if (!attachment.upload) {
        update(id, { upload: address });
        await changeFile(id, { upload: address }).catch(() => undefined);
      }
      await resume(address, file, stop, bytes => {
        if (bytes > attachment.sent.peek()) tries = 0;
        attachment.sent.value = bytes;
        if (attached.peek().find(attachment => attachment.id === id)?.state === 'waiting')
          update(id, { state: 'sending' });
      });
      break;
    } catch (error) {
      if (stop.aborted || error instanceof PermanentError) throw error;
      if (error instanceof UploadGoneError) update(id, { upload: '' });
      update(id, { state: 'waiting' });
      await pause(Math.min(MAX_BACKOFF_MS, 500 * 2 ** tries), stop);
    }
  }
  files.delete(id);
  update(id, { state: 'done' });
  await changeFile(id, { file: undefined }).catch(() => undefined);
  const place = attached.peek().find(attachment => attachment.id === id)?.place;
  if (place) await sendIfReady(place);
}

/** Waits until the delay has passed or the session has reconnected. */
function pause(delayMs: number, stop: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    let wasDown = link.peek() !== 'up';
    const done = (): void => {
      clearTimeout(timer);
      stop.removeEventListener('abort', done);
      unwatch();
      resolve();
    };
    const timer = setTimeout(done, delayMs);
    stop.addEventListener('abort', done);
    const unwatch = effect(() => {
      if (link.value !== 'up') wasDown = true;
      else if (wasDown) queueMicrotask(done);
    });
  });
}

export function tryAgain(id: string): void {
  update(id, { state: 'sending', upload: '' });
  startUploads();
}

export function remove({ id, place, upload, picture }: Attachment): void {
  inFlight.get(id)?.abort();
  if (upload) cancel(upload);
  forget(id, picture);
  // The remaining files may all be uploaded. If there are none, cancel automatic sending.
  if (attached.peek().some(attachment => attachment.place === place)) void sendIfReady(place);
  else setAutoSend(place, false);
}

/** Releases an attachment that was sent or removed. */
function forget(id: string, picture: string): void {
  attached.value = attached.value.filter(attachment => attachment.id !== id);
  files.delete(id);
  URL.revokeObjectURL(picture);
  void dropFile(id).catch(() => undefined);
  if (!attached.peek().length) localStorage.removeItem(HAS_FILES_KEY);
}

/** Sets whether a draft is sent as soon as its files are uploaded. */
export function setAutoSend(place: string, isOn: boolean): void {
  const places = new Set(autoSending.value);
  if (isOn) places.add(place);
  else places.delete(place);
  autoSending.value = places;
  for (const { id } of attached.peek().filter(attachment => attachment.place === place))
    void changeFile(id, { goes: isOn }).catch(() => undefined);
  if (isOn) void sendIfReady(place);
}

/** Scheduling bypasses automatic sending, which after a reload would send the message at once. */
export function sendFiles(place: string, sendAt?: string): void {
  if (sendAt) void sendIfReady(place, sendAt);
  else setAutoSend(place, true);
}

const sending = new Set<string>();

/** If all its files are uploaded, schedules a place's draft for `sendAt`, or sends it if automatic sending is on. */
async function sendIfReady(place: string, sendAt?: string): Promise<void> {
  const here = (): Attachment[] => attached.peek().filter(attachment => attachment.place === place);
  const isReady = draftsLoaded.peek() > 0 && here().length > 0 && here().every(({ state }) => state === 'done');
  if (!isReady || !(sendAt || autoSending.peek().has(place)) || sending.has(place)) return;
  sending.add(place);
  if (draftOf(place).text.includes('@')) await readMembers(place.split('/')[0] ?? '').catch(() => undefined);
  // Another tab may already have sent the restored files.
  for (const { id, picture } of here()) if (restored.has(id) && !(await isFileStored(id))) forget(id, picture);
  const all = here();
  const sent = all.map(({ name, type, size, upload }) => ({ name, type, size, upload }));
  if (all.length) {
    const stored = sendDraft(place, draftOf(place), sent, sendAt);
    // The draft has ended, so clear its input field.
    externalChanges.value++;
    await stored;
    for (const { id, picture } of all) forget(id, picture);
  }
  sending.delete(place);
  setAutoSend(place, false);
}

// After a reload, a waiting message can be sent once its draft has been loaded.
effect(() => {
  if (draftsLoaded.value) for (const place of untracked(() => autoSending.value)) void sendIfReady(place);
});

// Abort all uploads when the user signs out or changes.
let owner = me.peek();
effect(() => {
  if (me.value === owner) return;
  owner = me.value;
  for (const stop of inFlight.values()) stop.abort();
  attached.value = [];
  autoSending.value = new Set();
});
