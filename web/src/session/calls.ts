// Calls over the session. Each call is retried until its outcome is known, even across reconnects. That is safe,
// because reads are idempotent and every change carries a request id.
import type { ConnectRequestJson, ReplyJson } from '../gen/hansard/v1/session_pb.ts';
import { isTooOld, TOO_OLD } from '../shared/request-age.ts';
import {
  type Fault,
  faultOf,
  HISTORY_UNAVAILABLE,
  isRetryable,
  NOTICE,
  OFFICE_ISOLATED,
  Refused,
  UNAUTHENTICATED,
  UNAVAILABLE,
  UNKNOWN_OUTCOME,
  UNSTORED,
} from './fault.ts';

/** Stays below the router's limit of 64 concurrent calls per session. */
const MAX_IN_FLIGHT = 48;
/** How often a change is retried after an unstored refusal, to find out whether an earlier attempt was committed. */
const MAX_RECHECKS = 12;
/** Methods that accept a stale response if a room is unreachable. */
const STALE_READ_METHODS =
  /\/(GetRoom|SyncRooms|List(?:Rooms|Members|History|Unread|Thread|Pins|Mentions|Inbox|Saved))$/;
/** Messages and edits are retried for as long as a network partition lasts. */
const MESSAGE_WRITES = /\/(Send|Edit)Message$/;

interface PendingCall {
  method: string;
  body: object;
  resolve(body: never): void;
  reject(error: Refused): void;
  tries: number;
  started: number;
  /** The remaining retries after unstored refusals. Set once an attempt has ended with an unknown outcome. */
  rechecks?: number;
  /** Fail on a transient error instead of retrying. */
  once: boolean;
  onRetry: ((fault: Fault) => void) | undefined;
  /** The `ReadAsOf` field that wrapped the last attempt, if any. */
  read?: string | undefined;
}

export class Calls {
  private lastId = 0;
  private readonly inFlight = new Map<string, PendingCall>();
  private readonly queue: PendingCall[] = [];
  /** Calls that are waiting for their retry delay. */
  private readonly backingOff = new Set<PendingCall>();
  private up = false;
  /** Called for each stale response. If it is not set, stale responses are not requested. */
  onStale: (() => void) | undefined;

  constructor(
    private readonly send: (frame: ConnectRequestJson) => boolean,
    /** Called when the user must accept a notice. Calls wait until then. */
    private readonly halted: () => void,
  ) {}

  /** Calls a method such as `RoomService/GetRoom`, and resolves to its response message. */
  call<Result>(method: string, body: object, once = false, onRetry?: PendingCall['onRetry']): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.queue.push({ method, body, resolve, reject, tries: 0, started: Date.now(), once, onRetry });
      this.next();
    });
  }

  begin(): void {
    this.up = true;
    this.next();
  }

  /** Called when the session ends. Calls in flight are queued at the front for the next session. */
  pause(): void {
    this.up = false;
    for (const pending of this.inFlight.values()) pending.rechecks = MAX_RECHECKS;
    this.queue.unshift(...this.inFlight.values());
    this.inFlight.clear();
  }

  /** Rejects all calls, because their user is no longer signed in. */
  refuseAll(fault: Fault): void {
    this.pause();
    for (const pending of [...this.queue.splice(0), ...this.backingOff]) pending.reject(new Refused(fault));
    this.backingOff.clear();
  }

  onReply(reply: ReplyJson): void {
    const id = reply.id ?? '';
    const pending = this.inFlight.get(id);
    if (!pending) return;
    this.inFlight.delete(id);
    if (reply.status) this.refused(pending, faultOf(reply.status));
    else if (pending.read) {
      const { [pending.read]: body, asOf } = reply.body as Record<string, object>;
      pending.resolve({ ...body, asOf } as never);
      if (asOf) this.onStale?.();
    } else pending.resolve((reply.body ?? {}) as never);
    this.next();
  }

  private refused(pending: PendingCall, fault: Fault): void {
    if (fault.reason === NOTICE) {
      this.queue.unshift(pending);
      return this.halted();
    }
    if (UNKNOWN_OUTCOME.has(fault.code)) pending.rechecks = MAX_RECHECKS;
    else if (pending.rechecks !== undefined && 'requestId' in pending.body && UNSTORED.test(fault.reason)) {
      fault.code = UNAVAILABLE;
      if (!pending.rechecks--) return pending.reject(new Refused(fault));
    }
    // In an isolated office, fail a call only on its first attempt, because only then is it known to have had no
    // effect.
    const isIsolated = fault.reason === OFFICE_ISOLATED && !pending.tries && !MESSAGE_WRITES.test(pending.method);
    // An outage of the history stores can be long. The user must learn of it, and later messages must not wait.
    const needsArchive = fault.reason === HISTORY_UNAVAILABLE && fault.code !== UNAVAILABLE;
    if ((pending.once || isIsolated || needsArchive || !isRetryable(fault)) && fault.code !== UNAUTHENTICATED)
      return pending.reject(new Refused(fault));
    const wait = fault.after ?? Math.min(3000, 50 * 2 ** pending.tries);
    pending.tries++;
    pending.onRetry?.(fault);
    this.backingOff.add(pending);
    setTimeout(() => {
      if (!this.backingOff.delete(pending)) return;
      this.queue.unshift(pending);
      this.next();
    }, wait);
  }

  private next(): void {
    while (this.up && this.inFlight.size < MAX_IN_FLIGHT) {
      const pending = this.queue.shift();
      if (!pending) return;
      if ('requestId' in pending.body && isTooOld(pending.started)) {
        pending.reject(new Refused(TOO_OLD));
        continue;
      }
      const id = String(++this.lastId);
      const read =
        this.onStale && STALE_READ_METHODS.exec(pending.method)?.[1]?.replace(/./, first => first.toLowerCase());
      const method = read ? 'MessageService/ReadAsOf' : pending.method;
      const type = `type.googleapis.com/hansard.v1.${method.slice(method.indexOf('/') + 1)}Request`;
      const body = { '@type': type, ...(read ? { [read]: pending.body } : pending.body) };
      pending.read = read;
      this.inFlight.set(id, pending);
      this.send({ call: { id, method: `hansard.v1.${method}`, body } });
    }
  }
}
