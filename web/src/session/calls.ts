// Calls over the session. Each call is retried until its outcome is known, even across reconnects. That is safe,
// because reads are idempotent and every change carries a request id.
import type { ConnectRequestJson, ReplyJson } from '../gen/hansard/v1/session_pb.ts';
import { ALONE, type Fault, faultOf, isPassing, NOTICE, Refused, UNAUTHENTICATED } from './fault.ts';

/** The router's limit is 64. */
const UNDER_WAY = 48;
/** Methods that accept a stale response if a room is unreachable. */
const OF_ROOMS = /\/(GetRoom|SyncRooms|List(?:Rooms|Members|History|Unread|Thread|Pins|Mentions|Inbox|Saved))$/;
/** Messages and edits are retried for as long as a network partition lasts. */
const WRITTEN = /\/(Send|Edit)Message$/;

interface Waiting {
  method: string;
  body: object;
  resolve(body: never): void;
  reject(why: Refused): void;
  tries: number;
  /** Fail on a transient error instead of retrying. */
  once: boolean;
  onRetry: ((fault: Fault) => void) | undefined;
  /** The `ReadAsOf` field that wrapped the last attempt, if any. */
  read?: string | undefined;
}

export class Calls {
  private last = 0;
  private readonly underWay = new Map<string, Waiting>();
  private readonly queue: Waiting[] = [];
  /** Calls that are waiting for their retry delay. */
  private readonly resting = new Set<Waiting>();
  private up = false;
  /** Called for each stale response. If it is not set, stale responses are not requested. */
  onOld: (() => void) | undefined;

  constructor(
    private readonly say: (frame: ConnectRequestJson) => boolean,
    /** Called when the user must accept a notice. Calls wait until then. */
    private readonly halted: () => void,
  ) {}

  /** Calls a method such as `RoomService/GetRoom`, and resolves to its response message. */
  call<Answer>(method: string, body: object, once = false, onRetry?: Waiting['onRetry']): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.queue.push({ method, body, resolve, reject, tries: 0, once, onRetry });
      this.next();
    });
  }

  /** Starts sending calls once the session is up. */
  begin(): void {
    this.up = true;
    this.next();
  }

  /** Called when the session ends. Calls in flight are queued at the front for the next session. */
  pause(): void {
    this.up = false;
    this.queue.unshift(...this.underWay.values());
    this.underWay.clear();
  }

  /** Rejects all calls, because their user is no longer signed in. */
  refuseAll(fault: Fault): void {
    this.pause();
    for (const waiting of [...this.queue.splice(0), ...this.resting]) waiting.reject(new Refused(fault));
    this.resting.clear();
  }

  answer(reply: ReplyJson): void {
    const id = reply.id ?? '';
    const waiting = this.underWay.get(id);
    if (!waiting) return;
    this.underWay.delete(id);
    if (reply.status) this.refused(waiting, faultOf(reply.status));
    else if (waiting.read) {
      const { [waiting.read]: body, asOf } = reply.body as Record<string, object>;
      waiting.resolve({ ...body, asOf } as never);
      if (asOf) this.onOld?.();
    } else waiting.resolve((reply.body ?? {}) as never);
    this.next();
  }

  private refused(waiting: Waiting, fault: Fault): void {
    if (fault.reason === NOTICE) {
      this.queue.unshift(waiting);
      return this.halted();
    }
    // Only a refused first attempt is known to have had no effect.
    const isCutOff = fault.reason === ALONE && !waiting.tries && !WRITTEN.test(waiting.method);
    if ((waiting.once || isCutOff || !isPassing(fault)) && fault.code !== UNAUTHENTICATED)
      return waiting.reject(new Refused(fault));
    const wait = fault.after ?? Math.min(3000, 50 * 2 ** waiting.tries);
    waiting.tries++;
    waiting.onRetry?.(fault);
    this.resting.add(waiting);
    setTimeout(() => {
      if (!this.resting.delete(waiting)) return;
      this.queue.unshift(waiting);
      this.next();
    }, wait);
  }

  private next(): void {
    while (this.up && this.underWay.size < UNDER_WAY) {
      const waiting = this.queue.shift();
      if (!waiting) return;
      const id = String(++this.last);
      const read = this.onOld && OF_ROOMS.exec(waiting.method)?.[1]?.replace(/./, first => first.toLowerCase());
      const method = read ? 'MessageService/ReadAsOf' : waiting.method;
      const type = `type.googleapis.com/hansard.v1.${method.slice(method.indexOf('/') + 1)}Request`;
      const body = { '@type': type, ...(read ? { [read]: waiting.body } : waiting.body) };
      waiting.read = read;
      this.underWay.set(id, waiting);
      this.say({ call: { id, method: `hansard.v1.${method}`, body } });
    }
  }
}
