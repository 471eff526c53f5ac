// Downloads the files of messages. Routers serve a file only if it is clean and the user may see its message.
import type { EventJson, FileJson } from '../../gen/hansard/v1/event_pb.ts';
import { faultOf } from '../../session/fault.ts';
import { textOf } from '../room/open-room.ts';
import { accessToken } from '../session.ts';

/** The size of the picture cache in bytes. It lets pictures appear immediately when scrolling back. */
const MOST_KEPT = 32e6;
const kept = new Map<string, { address: string; size: number }>();

export const isPicture = ({ mediaType = '' }: FileJson): boolean => /^image\/(png|jpeg|gif|webp)$/.test(mediaType);

async function bytesOf(address: string): Promise<Blob> {
  const answer = await fetch(address, { headers: { authorization: `Bearer ${await accessToken()}` } });
  if (answer.ok) return answer.blob();
  const fault = faultOf(await answer.json().catch(() => undefined));
  throw new Error(textOf(fault) || answer.statusText);
}

/** Downloads a message's clean files for re-upload, so that the scanner and the new room's rules check them again. */
export async function copiesOf({ room, seq, files = [] }: EventJson): Promise<File[]> {
  const copies: File[] = [];
  for (const [at, { name = '', mediaType: type = '', state }] of files.entries())
    if (state === 'FILE_STATE_CLEAN')
      copies.push(new File([await bytesOf(`/v1/files/${room}/${seq}/${at + 1}`)], name, { type }));
  return copies;
}

/** Returns an object URL for a picture. It is used only as an image source, whatever the file contains. */
export async function picture(address: string): Promise<string> {
  const known = kept.get(address);
  if (known) {
    kept.delete(address);
    kept.set(address, known);
    return known.address;
  }
  const bytes = await bytesOf(address);
  const made = { address: URL.createObjectURL(bytes), size: bytes.size };
  kept.set(address, made);
  let sum = [...kept.values()].reduce((sum, { size }) => sum + size, 0);
  for (const [old, { address, size }] of kept) {
    if (sum <= MOST_KEPT || address === made.address) break;
    URL.revokeObjectURL(address);
    kept.delete(old);
    sum -= size;
  }
  return made.address;
}

/** Returns a thumbnail. There is none for a picture that is broken or too large. */
export const preview = (address: string): Promise<string> =>
  picture(`${address}${address.includes('?') ? '&' : '?'}preview`);

/** Downloads a file and saves it as `name`. */
export async function download(address: string, name: string): Promise<void> {
  // With a session cookie, the browser can download a file of any size itself. A pasted token requires `fetch`.
  const isOwn = sessionStorage.getItem('hansard.token');
  save(isOwn ? await bytesOf(address) : address, name);
}

/** Makes the browser save a blob, or the resource at a URL. */
export function save(what: Blob | string, name: string): void {
  const link = document.createElement('a');
  link.href = typeof what === 'string' ? what : URL.createObjectURL(what);
  link.download = name;
  link.click();
  if (typeof what !== 'string') setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
