// Downloads the files of messages. Routers serve a file only if it is clean and the user may see its message.
import type { FileJson } from '../../gen/hansard/v1/event_pb.ts';
import { faultOf, Refused } from '../../session/fault.ts';
import { atRouter, canUseCookie } from './router.ts';

/** The size of the picture cache in bytes. It lets pictures appear immediately when scrolling back. */
const MAX_CACHE_BYTES = 32e6;
const cache = new Map<string, { address: string; size: number }>();

export const isPicture = ({ mediaType = '' }: FileJson): boolean => /^image\/(png|jpeg|gif|webp)$/.test(mediaType);

export async function fetchBlob(address: string, options: RequestInit = {}): Promise<Blob> {
  const response = await atRouter(address, (url, token) =>
    fetch(url, { ...options, headers: { ...options.headers, authorization: `Bearer ${token}` } }),
  );
  if (response.ok) return response.blob();
  const fault = faultOf(await response.json().catch(() => undefined));
  throw new Refused({ ...fault, message: fault.message || response.statusText });
}

/** Returns an object URL for a picture. It is used only as an image source, whatever the file contains. */
export async function picture(address: string): Promise<string> {
  const known = cache.get(address);
  if (known) {
    cache.delete(address);
    cache.set(address, known);
    return known.address;
  }
  const bytes = await fetchBlob(address);
  const entry = { address: URL.createObjectURL(bytes), size: bytes.size };
  cache.set(address, entry);
  let sum = [...cache.values()].reduce((sum, { size }) => sum + size, 0);
  for (const [old, { address, size }] of cache) {
    if (sum <= MAX_CACHE_BYTES || address === entry.address) break;
    URL.revokeObjectURL(address);
    cache.delete(old);
    sum -= size;
  }
  return entry.address;
}

/** Returns a thumbnail. There is none for a picture that is broken or too large. */
export const preview = (address: string): Promise<string> =>
  picture(`${address}${address.includes('?') ? '&' : '?'}preview`);

export async function download(address: string, name: string): Promise<void> {
  save((await canUseCookie()) ? address : await fetchBlob(address), name);
}

/** Makes the browser save a blob, or the resource at a URL. */
export function save(source: Blob | string, name: string): void {
  const link = document.createElement('a');
  link.href = typeof source === 'string' ? source : URL.createObjectURL(source);
  link.download = name;
  link.click();
  if (typeof source !== 'string') setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
