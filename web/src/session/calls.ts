// Calls over the session. Each is repeated until its outcome is known, over lost connections as well: reading twice does no harm, and
// whatever changes something carries a request id.
import type { ConnectRequestJson, ReplyJson } from '../gen/hansard/v1/session_pb.ts';
import { ALONE, type Fault, faultOf, isPassing, NOTICE, Refused, UNAUTHENTICATED } from './fault.ts';

/** The router takes 64. */
const UNDER_WAY = 48;
/** What may be answered as of an earlier time, where a room can't be reached. */
const OF_ROOMS = /\/(GetRoom|SyncRooms|List(?:Rooms|Members|History|Unread|Thread|Pins|Mentions|Inbox|Saved))$/;
/** What was written waits for the line, however long that takes. */
const WRITTEN = /\/(Send|Edit)Message$/;

interface Waiting {
  method: string;
  body: object;
  resolve(body: never): void;
  reject(why: Refused): void;
  tries: number;
  /** It is not tried again where nobody answers it now. */
  once: boolean;
  onRetry: ((fault: Fault) => void) | undefined;
  /** The field of `ReadAsOf` in which it went last. */
  read?: string | undefined;
}

export class Calls {
  private last = 0;
  private readonly underWay = new Map<string, Waiting>();
  private readonly queue: Waiting[] = [];
  /** What is tried again in a moment. */
  private readonly resting = new Set<Waiting>();
  private up = false;
  /** Is told of each answer that is as of an earlier time. Without it none is taken. */
  onOld: (() => void) | undefined;

  constructor(
    private readonly say: (frame: ConnectRequestJson) => boolean,
    /** A notice waits for the person's yes, and the calls for that. */
    private readonly halted: () => void,
  ) {}

  /** `method` such as `RoomService/GetRoom`; the answer is the response message. */
  call<Answer>(method: string, body: object, once = false, onRetry?: Waiting['onRetry']): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.queue.push({ method, body, resolve, reject, tries: 0, once, onRetry });
      this.next();
    });
  }

  /** The session stands. */
  begin(): void {
    this.up = true;
    this.next();
  }

  /** The session is gone, and what is unanswered with it: it goes first when there is a new one. */
  pause(): void {
    this.up = false;
    this.queue.unshift(...this.underWay.values());
    this.underWay.clear();
  }

  /** Whoever has asked is not signed in any more. */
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
    // Only a first try is known to have done nothing.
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
