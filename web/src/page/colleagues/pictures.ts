// Loads avatars and custom emoji as `data:` URLs. Pictures that are rendered together are fetched in one batch.
import './pictures.css';
import { type Signal, signal } from '@preact/signals';
import type { GetPicturesResponseJson } from '../../gen/hansard/v1/person_pb.ts';
import { lastInput } from '../activity.ts';
import { call } from '../session.ts';

/** The server's limit per response. */
const BATCH_SIZE = 50;
const MAX_CACHED = 3000;
/** A missing picture is requested again if it is rendered after this time, because it may have been added. */
const MISSING_MS = 10_000;
/** A cached picture is requested again after this time, because an emoji may have been removed. */
const FRESH_MS = 600_000;

interface Picture {
  kind: 'people' | 'emoji';
  of: string;
  digest: string;
  requestedAt: number;
  address: Signal<string>;
}

const pictures = new Map<string, Picture>();
const waiting: Record<Picture['kind'], Picture[]> = { people: [], emoji: [] };

/** Returns a picture's URL, which is empty while loading or if there is none. A new `digest` forces a reload. */
export function pictureOf(kind: Picture['kind'], of: string, digest = ''): string {
  const picture = pictures.get(kind + of) ?? { kind, of, digest, requestedAt: 0, address: signal('') };
  // Pictures do not expire while the user is idle.
  const isOld = lastInput.peek() - picture.requestedAt > (picture.address.peek() ? FRESH_MS : MISSING_MS);
  if (isOld || (digest && digest !== picture.digest)) {
    if (!picture.requestedAt && pictures.size >= MAX_CACHED) {
      // Keep recent entries. Otherwise a page with more pictures than the cache holds would fetch them endlessly.
      for (const [key, { requestedAt }] of pictures) if (Date.now() - requestedAt > MISSING_MS) pictures.delete(key);
      if (pictures.size >= MAX_CACHED) return '';
    }
    pictures.set(kind + of, Object.assign(picture, { digest, requestedAt: Date.now() }));
    if (waiting[kind].push(picture) === 1) setTimeout(read, 0, kind);
  }
  return picture.address.value;
}

export const forgetEmoji = (name: string): boolean => pictures.delete(`emoji${name}`);

async function read(kind: Picture['kind']): Promise<void> {
  while (waiting[kind].length) {
    const batch = waiting[kind].slice(0, BATCH_SIZE);
    const body = { [kind]: batch.map(({ of }) => of) };
    const response = await call<GetPicturesResponseJson>('PersonService/GetPictures', body).catch(() => undefined);
    waiting[kind].splice(0, batch.length);
    for (const { of, address } of response ? batch : []) {
      const found = response?.pictures?.find(picture => picture.of === of);
      address.value = found ? `data:${found.mediaType};base64,${found.data}` : '';
    }
  }
}
