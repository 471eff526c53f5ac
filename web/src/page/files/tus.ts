// Uploads by tus 1.0: a file goes up in parts, and whatever breaks one off costs that part alone.
import { type Fault, faultOf, isPassing } from '../../session/fault.ts';
import { accessToken } from '../session.ts';

const HOME = '/v1/files';
/** What is lost at most when the line breaks. */
const PART = 8 * 1024 * 1024;
/** A line on which nothing moves for so long is dead. */
const SILENCE_MS = 30_000;
const OFFSET = 'Upload-Offset';

/** It will never go through. */
export class Never extends Error {
  constructor(readonly fault: Fault) {
    super(fault.message);
  }
}
/** The upload is gone, such as after a day: it begins anew. */
export class Gone extends Error {}

interface Answer {
  status: number;
  header(name: string): string;
  text: string;
}

interface Request {
  method: string;
  address: string;
  headers?: Record<string, string>;
  body?: Blob;
  /** Bytes of the body that went out. */
  moved?: (bytes: number) => void;
  signal: AbortSignal;
}

/** By XMLHttpRequest: `fetch` does not tell how far a body is. */
async function ask({ method, address, headers, body, moved, signal }: Request): Promise<Answer> {
  const token = await accessToken();
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    let silence: ReturnType<typeof setTimeout>;
    const listen = (): void => {
      clearTimeout(silence);
      silence = setTimeout(() => request.abort(), SILENCE_MS);
    };
    const abort = (): void => request.abort();
    signal.addEventListener('abort', abort);
    request.open(method, address);
    request.setRequestHeader('Tus-Resumable', '1.0.0');
    if (token) request.setRequestHeader('Authorization', `Bearer ${token}`);
    for (const [name, value] of Object.entries(headers ?? {})) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => {
      listen();
      moved?.(loaded);
    };
    request.onloadend = () => {
      clearTimeout(silence);
      signal.removeEventListener('abort', abort);
      const { status, responseText: text } = request;
      if (!status) return reject(signal.reason ?? new Error('no response'));
      resolve({ status, text, header: name => request.getResponseHeader(name) ?? '' });
    };
    listen();
    request.send(body ?? null);
  });
}

/** What an answer means that is no success. */
function failure({ status, text }: Answer): Error {
  if (status === 404 || status === 410) return new Gone();
  const fault = readFault(text);
  // Whatever passes: another offset, an ended token, a router that drains.
  return status === 401 || status === 409 || isPassing(fault) ? new Error(fault.message) : new Never(fault);
}

function readFault(text: string): Fault {
  try {
    return faultOf(JSON.parse(text));
  } catch {
    return { code: 2, reason: '', message: text };
  }
}

const encoded = (text: string): string => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

/** Begins an upload; returns its address. */
export async function create(file: File, signal: AbortSignal): Promise<string> {
  const type = file.type ? `,filetype ${encoded(file.type)}` : '';
  const headers = { 'Upload-Length': String(file.size), 'Upload-Metadata': `filename ${encoded(file.name)}${type}` };
  const answer = await ask({ method: 'POST', address: HOME, headers, signal });
  if (answer.status !== 201) throw failure(answer);
  return new URL(answer.header('Location'), location.origin + HOME).pathname;
}

/** Sends all that is not there yet. */
export async function goOn(
  address: string,
  file: Blob,
  signal: AbortSignal,
  moved: (bytes: number) => void,
): Promise<void> {
  const there = await ask({ method: 'HEAD', address, signal });
  if (there.status >= 300) throw failure(there);
  let offset = Number(there.header(OFFSET));
  moved(offset);
  // Once at least: the last part may have come without its end.
  do {
    const from = offset;
    const answer = await ask({
      method: 'PATCH',
      address,
      headers: { [OFFSET]: String(from), 'Content-Type': 'application/offset+octet-stream' },
      body: file.slice(from, from + PART),
      moved: bytes => moved(from + bytes),
      signal,
    });
    if (answer.status >= 300) throw failure(answer);
    offset = Number(answer.header(OFFSET));
    moved(offset);
  } while (offset < file.size);
}

/** Nobody wants it any more. If this is not heard, it ends by itself after a day. */
export function end(address: string): void {
  ask({ method: 'DELETE', address, signal: AbortSignal.timeout(SILENCE_MS) }).catch(() => undefined);
}
