// Files of messages, as the routers serve them: to whoever may see the message, and only once they are known to be clean.
import type { EventJson, FileJson } from '../../gen/hansard/v1/event_pb.ts';
import { faultOf } from '../../session/fault.ts';
import { textOf } from '../room/open-room.ts';
import { accessToken } from '../session.ts';

/** Bytes of pictures that are kept, so that scrolling back shows them at once. */
const MOST_KEPT = 32e6;
const kept = new Map<string, { address: string; size: number }>();

export const isPicture = ({ mediaType = '' }: FileJson): boolean => /^image\/(png|jpeg|gif|webp)$/.test(mediaType);

async function bytesOf(address: string): Promise<Blob> {
  const answer = await fetch(address, { headers: { authorization: `Bearer ${await accessToken()}` } });
  if (answer.ok) return answer.blob();
  const fault = faultOf(await answer.json().catch(() => undefined));
  throw new Error(textOf(fault) || answer.statusText);
}

/** The clean files of a message, to be uploaded again: so the scanner and the rules of their new room judge them. */
export async function copiesOf({ room, seq, files = [] }: EventJson): Promise<File[]> {
  const copies: File[] = [];
  for (const [at, { name = '', mediaType: type = '', state }] of files.entries())
    if (state === 'FILE_STATE_CLEAN')
      copies.push(new File([await bytesOf(`/v1/files/${room}/${seq}/${at + 1}`)], name, { type }));
  return copies;
}

/** A picture as an address of this page: the browser shows it as a picture, whatever it holds. */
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

/** A small one. Of a picture that is too large, or broken, there is none. */
export const preview = (address: string): Promise<string> =>
  picture(`${address}${address.includes('?') ? '&' : '?'}preview`);

/** Saves a file under its name. */
export async function download(address: string, name: string): Promise<void> {
  // Whoever signed in by this page has a cookie, with which the browser saves by itself, however large it is.
  const isOwn = sessionStorage.getItem('hansard.token');
  save(isOwn ? await bytesOf(address) : address, name);
}

/** Has the browser save bytes, or what stands at an address. */
export function save(what: Blob | string, name: string): void {
  const link = document.createElement('a');
  link.href = typeof what === 'string' ? what : URL.createObjectURL(what);
  link.download = name;
  link.click();
  if (typeof what !== 'string') setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
