// Loads avatars and custom emoji as `data:` URLs. Pictures that are rendered together are fetched in one batch.
import './pictures.css';
import { type Signal, signal } from '@preact/signals';
import type { GetPicturesResponseJson } from '../../gen/hansard/v1/person_pb.ts';
import { lastInput } from '../activity.ts';
import { call } from '../session.ts';

/** The server's limit per response. */
const AT_ONCE = 50;
const MOST_KEPT = 3000;
/** A missing picture is requested again if it is rendered after this time, because it may have been added. */
const MISSING_MS = 10_000;
/** A cached picture is requested again after this time, because an emoji may have been removed. */
const FRESH_MS = 600_000;

interface Picture {
  kind: 'people' | 'emoji';
  of: string;
  digest: string;
  asked: number;
  address: Signal<string>;
}

const pictures = new Map<string, Picture>();
const waiting: Record<Picture['kind'], Picture[]> = { people: [], emoji: [] };

/** Returns a picture's URL, which is empty while loading or if there is none. A new `digest` forces a reload. */
export function pictureOf(kind: Picture['kind'], of: string, digest = ''): string {
  const picture = pictures.get(kind + of) ?? { kind, of, digest, asked: 0, address: signal('') };
  // Pictures do not expire while the user is idle.
  const isOld = lastInput.peek() - picture.asked > (picture.address.peek() ? FRESH_MS : MISSING_MS);
  if (isOld || (digest && digest !== picture.digest)) {
    if (!picture.asked && pictures.size >= MOST_KEPT) {
      // Keep recent entries. Otherwise a page with more pictures than the cache holds would fetch them endlessly.
      for (const [key, { asked }] of pictures) if (Date.now() - asked > MISSING_MS) pictures.delete(key);
      if (pictures.size >= MOST_KEPT) return '';
    }
    pictures.set(kind + of, Object.assign(picture, { digest, asked: Date.now() }));
    if (waiting[kind].push(picture) === 1) setTimeout(read, 0, kind);
  }
  return picture.address.value;
}

export const forgetEmoji = (name: string): boolean => pictures.delete(`emoji${name}`);

async function read(kind: Picture['kind']): Promise<void> {
  while (waiting[kind].length) {
    const wanted = waiting[kind].slice(0, AT_ONCE);
    const body = { [kind]: wanted.map(({ of }) => of) };
    const answer = await call<GetPicturesResponseJson>('PersonService/GetPictures', body).catch(() => undefined);
    waiting[kind].splice(0, wanted.length);
    for (const { of, address } of answer ? wanted : []) {
      const found = answer?.pictures?.find(picture => picture.of === of);
      address.value = found ? `data:${found.mediaType};base64,${found.data}` : '';
    }
  }
}
