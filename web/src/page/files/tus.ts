// A tus 1.0 upload client. Files are uploaded in parts, so an interruption loses at most one part.
import { type Fault, faultOf, isPassing } from '../../session/fault.ts';
import { accessToken } from '../session.ts';

const HOME = '/v1/files';
/** The most data that an interruption can lose. */
const PART = 8 * 1024 * 1024;
/** A connection without progress for this long is considered dead. */
const SILENCE_MS = 30_000;
const OFFSET = 'Upload-Offset';

/** A permanent failure: retrying cannot succeed. */
export class Never extends Error {
  constructor(readonly fault: Fault) {
    super(fault.message);
  }
}
/** The upload no longer exists, for example because it expired after a day. It must be restarted. */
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
  /** Reports the number of body bytes sent. */
  moved?: (bytes: number) => void;
  signal: AbortSignal;
}

/** Uses XMLHttpRequest, because `fetch` does not report upload progress. */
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

/** Converts an unsuccessful response to an error. */
function failure({ status, text }: Answer): Error {
  if (status === 404 || status === 410) return new Gone();
  const fault = readFault(text);
  // Transient failures include an offset mismatch, an expired token and a draining router.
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

/** Creates an upload, and returns its URL. */
export async function create(file: File, signal: AbortSignal): Promise<string> {
  const type = file.type ? `,filetype ${encoded(file.type)}` : '';
  const headers = { 'Upload-Length': String(file.size), 'Upload-Metadata': `filename ${encoded(file.name)}${type}` };
  const answer = await ask({ method: 'POST', address: HOME, headers, signal });
  if (answer.status !== 201) throw failure(answer);
  return new URL(answer.header('Location'), location.origin + HOME).pathname;
}

/** Uploads the part of the file that the server does not have yet. */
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
  // Send at least one request: the server may have the last part without having completed the upload.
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

/** Cancels an upload. If the request fails, the upload expires after a day. */
export function end(address: string): void {
  ask({ method: 'DELETE', address, signal: AbortSignal.timeout(SILENCE_MS) }).catch(() => undefined);
}
