// A tus 1.0 upload client. Files are uploaded in parts, so an interruption loses at most one part.
import { type Fault, faultOf, isRetryable } from '../../session/fault.ts';
import { atRouter } from './router.ts';

const ENDPOINT = '/v1/files';
/** The size of each PATCH request, which is the most that an interruption can lose. */
const PART_BYTES = 8 * 1024 * 1024;
/** A connection without progress for this long is considered dead. */
const IDLE_TIMEOUT_MS = 30_000;
const OFFSET = 'Upload-Offset';

/** A permanent failure: retrying cannot succeed. */
export class PermanentError extends Error {
  constructor(readonly fault: Fault) {
    super(fault.message);
  }
}
/** The upload no longer exists, for example because it expired after a day. It must be restarted. */
export class UploadGoneError extends Error {}

interface TusResponse {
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
  onProgress?: (bytes: number) => void;
  signal: AbortSignal;
}

const send = (request: Request): Promise<TusResponse> =>
  atRouter(request.address, (address, token) => sendWith(token, { ...request, address }));

/** Uses XMLHttpRequest, because `fetch` does not report upload progress. */
function sendWith(
  token: string,
  { method, address, headers, body, onProgress, signal }: Request,
): Promise<TusResponse> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();
    let idleTimer: ReturnType<typeof setTimeout>;
    const resetIdleTimer = (): void => {
      clearTimeout(idleTimer);
      idleTimer = setTimeout(() => request.abort(), IDLE_TIMEOUT_MS);
    };
    const abort = (): void => request.abort();
    signal.addEventListener('abort', abort);
    request.open(method, address);
    request.setRequestHeader('Tus-Resumable', '1.0.0');
    if (token) request.setRequestHeader('Authorization', `Bearer ${token}`);
    for (const [name, value] of Object.entries(headers ?? {})) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded }) => {
      resetIdleTimer();
      onProgress?.(loaded);
    };
    request.onloadend = () => {
      clearTimeout(idleTimer);
      signal.removeEventListener('abort', abort);
      const { status, responseText: text } = request;
      if (!status) return reject(signal.reason ?? new Error('no response'));
      resolve({ status, text, header: name => request.getResponseHeader(name) ?? '' });
    };
    resetIdleTimer();
    request.send(body ?? null);
  });
}

function failure({ status, text }: TusResponse): Error {
  if (status === 404 || status === 410) return new UploadGoneError();
  const fault = readFault(text);
  // Transient failures include an offset mismatch, an expired token and a draining router.
  return status === 401 || status === 409 || isRetryable(fault) ? new Error(fault.message) : new PermanentError(fault);
}

function readFault(text: string): Fault {
  try {
    return faultOf(JSON.parse(text));
  } catch {
    return { code: 2, reason: '', message: text };
  }
}

const encoded = (text: string): string => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

/** Creates an upload in the file store of a room, and returns its URL. */
export async function create(room: string, file: File, signal: AbortSignal): Promise<string> {
  const type = file.type ? `,filetype ${encoded(file.type)}` : '';
  const metadata = `filename ${encoded(file.name)},room ${encoded(room)}${type}`;
  const headers = { 'Upload-Length': String(file.size), 'Upload-Metadata': metadata };
  const response = await send({ method: 'POST', address: ENDPOINT, headers, signal });
  if (response.status !== 201) throw failure(response);
  return new URL(response.header('Location'), location.origin + ENDPOINT).pathname;
}

/** Uploads the part of the file that the server does not have yet. */
export async function resume(
  address: string,
  file: Blob,
  signal: AbortSignal,
  onProgress: (bytes: number) => void,
): Promise<void> {
  const head = await send({ method: 'HEAD', address, signal });
  if (head.status >= 300) throw failure(head);
  let offset = Number(head.header(OFFSET));
  onProgress(offset);
  // Send at least one request: the server may have the last part without having completed the upload.
  do {
    const from = offset;
    const response = await send({
      method: 'PATCH',
      address,
      headers: { [OFFSET]: String(from), 'Content-Type': 'application/offset+octet-stream' },
      body: file.slice(from, from + PART_BYTES),
      onProgress: bytes => onProgress(from + bytes),
      signal,
    });
    if (response.status >= 300) throw failure(response);
    offset = Number(response.header(OFFSET));
    onProgress(offset);
  } while (offset < file.size);
}

/** Cancels an upload. If the request fails, the upload expires after a day. */
export function cancel(address: string): void {
  send({ method: 'DELETE', address, signal: AbortSignal.timeout(IDLE_TIMEOUT_MS) }).catch(() => undefined);
}
