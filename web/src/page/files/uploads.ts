// Uploads attachments a few at a time, and resumes them after network failures and reloads.
import { effect, signal, untracked } from '@preact/signals';
import { sizeOf } from '../../model/size.ts';
import { changeFile, dropFile, isFileKept, type Kept, keepFile, readFiles } from '../../shared/files.ts';
import { drawId } from '../../shared/id.ts';
import type { SentFile } from '../../shared/news.ts';
import { draftOf, draftsRead } from '../drafts.ts';
import { readMembers } from '../room/members.ts';
import { sayIn } from '../room/saying.ts';
import { mostBytes } from '../server.ts';
import { link, me } from '../session.ts';
import { say } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { type Attachment, attached, going, LEFT } from './attached.ts';
import { create, end, Gone, goOn, Never } from './tus.ts';

/** The maximum number of files per message. */
const MOST = 10;
const AT_ONCE = 3;
const LONGEST_WAIT_MS = 15_000;

/** The contents of the files that are not completely uploaded. */
const files = new Map<string, File>();
const underWay = new Map<string, AbortController>();
/** The ids of files restored from an earlier visit. Other tabs may have restored the same files. */
const left = new Set<string>();
let last = 0;

function update(id: string, changed: Partial<Attachment>): void {
  attached.value = attached.value.map(one => (one.id === id ? { ...one, ...changed } : one));
}

function show({ id, place, name, type, size, upload, file }: Kept): Attachment {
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
  const room = MOST - attached.peek().filter(one => one.place === place).length;
  if (chosen.length > room) say(t('files-most', { most: MOST }));
  for (const file of chosen.slice(0, room)) {
    if (file.size > mostBytes.peek()) {
      say(t('file-too-large', { name: file.name, most: sizeOf(mostBytes.peek()) }));
      continue;
    }
    const kept = begin(place, { name: file.name, type: file.type, size: file.size, upload: '' }, file);
    files.set(kept.id, file);
  }
  next();
}

/** Attaches files that are already uploaded. */
export function addSent(place: string, sent: readonly SentFile[]): void {
  for (const file of sent) begin(place, file);
}

function begin(place: string, about: SentFile, file?: File): Kept {
  last = Math.max(last + 1, Date.now());
  const kept: Kept = { ...about, id: drawId(), person: me.peek(), place, file, order: last, goes: false };
  attached.value = [...attached.value, show(kept)];
  // A file that does not fit in the browser's storage is still uploaded, but does not survive a reload.
  localStorage.setItem(LEFT, '1');
  void keepFile(kept).catch(() => undefined);
  return kept;
}

/** Restores the attachments of an earlier visit. */
export async function restore(person: string): Promise<void> {
  const shown = new Set(attached.peek().map(({ id }) => id));
  const found = (await readFiles(person)).filter(({ id }) => !shown.has(id));
  if (!found.length && !shown.size) localStorage.removeItem(LEFT);
  for (const { id, file } of found) {
    left.add(id);
    if (file) files.set(id, file);
  }
  attached.value = [...found.map(show), ...attached.value];
  going.value = new Set([...going.value, ...found.filter(({ goes }) => goes).map(({ place }) => place)]);
  next();
  for (const place of going.value) void depart(place);
}

function next(): void {
  for (const { id, state } of attached.peek()) {
    if (underWay.size >= AT_ONCE) return;
    if (state === 'sending' && !underWay.has(id)) void run(id);
  }
}

async function run(id: string): Promise<void> {
  const stop = new AbortController();
  underWay.set(id, stop);
  // If another tab is uploading this file, wait for its lock, and then find the upload complete.
  const alone = (): Promise<void> => upload(id, stop.signal);
  try {
    await (navigator.locks ? navigator.locks.request(`upload ${id}`, { signal: stop.signal }, alone) : alone());
  } catch (error) {
    if (!stop.signal.aborted) {
      const fault = error instanceof Never ? error.fault : { code: 2, reason: '', message: String(error) };
      update(id, { state: 'refused', refused: fault });
      // The user must decide whether to send the message without this file.
      const place = attached.peek().find(one => one.id === id)?.place;
      if (place) go(place, false);
    }
  }
  underWay.delete(id);
  next();
}

async function upload(id: string, stop: AbortSignal): Promise<void> {
  const file = files.get(id) as File;
  for (let tries = 0; ; tries++) {
    const one = attached.peek().find(one => one.id === id);
    if (!one) return;
    try {
      const address = one.upload || (await create(file, stop));
      if (!one.upload) {
        update(id, { upload: address });
        await changeFile(id, { upload: address }).catch(() => undefined);
      }
      await goOn(address, file, stop, bytes => {
        if (bytes > one.sent.peek()) tries = 0;
        one.sent.value = bytes;
        if (attached.peek().find(one => one.id === id)?.state === 'waiting') update(id, { state: 'sending' });
      });
      break;
    } catch (error) {
      if (stop.aborted || error instanceof Never) throw error;
      if (error instanceof Gone) update(id, { upload: '' });
      update(id, { state: 'waiting' });
      await pause(Math.min(LONGEST_WAIT_MS, 500 * 2 ** tries), stop);
    }
  }
  files.delete(id);
  update(id, { state: 'done' });
  await changeFile(id, { file: undefined }).catch(() => undefined);
  const place = attached.peek().find(one => one.id === id)?.place;
  if (place) await depart(place);
}

/** Waits until the delay has passed or the session has reconnected. */
function pause(most: number, stop: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    let wasDown = link.peek() !== 'up';
    const done = (): void => {
      clearTimeout(timer);
      stop.removeEventListener('abort', done);
      unwatch();
      resolve();
    };
    const timer = setTimeout(done, most);
    stop.addEventListener('abort', done);
    const unwatch = effect(() => {
      if (link.value !== 'up') wasDown = true;
      else if (wasDown) queueMicrotask(done);
    });
  });
}

export function tryAgain(id: string): void {
  update(id, { state: 'sending', upload: '' });
  next();
}

/** Removes an unsent attachment. */
export function remove({ id, place, upload, picture }: Attachment): void {
  underWay.get(id)?.abort();
  if (upload) end(upload);
  forget(id, picture);
  // The remaining files may all be uploaded. If there are none, cancel automatic sending.
  if (attached.peek().some(one => one.place === place)) void depart(place);
  else go(place, false);
}

/** Releases an attachment that was sent or removed. */
function forget(id: string, picture: string): void {
  attached.value = attached.value.filter(one => one.id !== id);
  files.delete(id);
  URL.revokeObjectURL(picture);
  void dropFile(id).catch(() => undefined);
  if (!attached.peek().length) localStorage.removeItem(LEFT);
}

/** Sets whether a draft is sent as soon as its files are uploaded. */
export function go(place: string, goes: boolean): void {
  const places = new Set(going.value);
  if (goes) places.add(place);
  else places.delete(place);
  going.value = places;
  for (const { id } of attached.peek().filter(one => one.place === place))
    void changeFile(id, { goes }).catch(() => undefined);
  if (goes) void depart(place);
}

const departing = new Set<string>();

/** Sends a place's draft if automatic sending is on and all its files are uploaded. */
async function depart(place: string): Promise<void> {
  const here = (): Attachment[] => attached.peek().filter(one => one.place === place);
  const isReady = draftsRead.peek() > 0 && here().length > 0 && here().every(({ state }) => state === 'done');
  if (!isReady || !going.peek().has(place) || departing.has(place)) return;
  departing.add(place);
  await readMembers(place.split('/')[0] ?? '').catch(() => undefined);
  // Another tab may already have sent the restored files.
  for (const { id, picture } of here()) if (left.has(id) && !(await isFileKept(id))) forget(id, picture);
  const all = here();
  const sent = all.map(({ name, type, size, upload }) => ({ name, type, size, upload }));
  if (all.length) {
    await sayIn(place, draftOf(place), sent);
    for (const { id, picture } of all) forget(id, picture);
  }
  departing.delete(place);
  go(place, false);
}

// After a reload, a waiting message can be sent once its draft has been loaded.
effect(() => {
  if (draftsRead.value) for (const place of untracked(() => going.value)) void depart(place);
});

// Abort all uploads when the user signs out or changes.
let owner = me.peek();
effect(() => {
  if (me.value === owner) return;
  owner = me.value;
  for (const stop of underWay.values()) stop.abort();
  attached.value = [];
  going.value = new Set();
});
