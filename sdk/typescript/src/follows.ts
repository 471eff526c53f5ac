// Delivers each entry of a followed room once and in order, across sessions and at the reader's pace.
import { type Fault, faultOf, HansardError, isRetryable, refusal } from './errors.js';
import type { Event, Gap } from './gen/hansard/v1/event_pb.js';
import type { Link } from './link.js';
import type { ServerFrame } from './session.js';
import { backoffMs, type Timer } from './time.js';

/** The unread entries kept per room. When the buffer is full, the follow pauses until the reader has taken half. */
const BUFFER_ENTRIES = 1024;
/** The router's limit on follows per session. */
const MAX_FOLLOWS = 4096;

export type Entry = Event | Gap;

/** The entries of a room. Leaving a `for await` loop, or calling `return`, ends the follow. */
export interface Follow<Item> extends AsyncIterableIterator<Item> {
  return(): Promise<IteratorResult<Item>>;
}

interface Subscription {
  readonly room: string;
  readonly wantsGaps: boolean;
  readonly buffer: Entry[];
  /** The `next` calls that wait for an entry. */
  readonly readers: { resolve(result: IteratorResult<Entry>): void; reject(error: HansardError): void }[];
  /** The last seq that was buffered or skipped. */
  cursor: bigint;
  /** Whether this session has been asked to deliver the room. */
  isRequested: boolean;
  failures: number;
  retry: Timer | undefined;
  /** What the reader gets after the buffered entries. */
  end: HansardError | 'done' | undefined;
}

export class Follows {
  readonly #link: Link;
  readonly #rooms = new Map<string, Subscription>();
  /**
   * The rooms whose `unfollow` is not confirmed yet, each with its retry timer. Frames carry only a room id, so a new
   * follow waits for the confirmation. Otherwise it could mistake the earlier follow's frames for its own.
   */
  readonly #stopping = new Map<string, Timer | undefined>();
  #isOnline = false;
  #endedBy: HansardError | undefined;

  constructor(link: Link) {
    this.#link = link;
  }

  add(room: string, cursor: bigint, wantsGaps: boolean): Follow<Entry> {
    if (this.#rooms.has(room)) {
      throw new HansardError('invalid', `this client already follows room ${room}: end that follow first`);
    }
    if (this.#rooms.size >= MAX_FOLLOWS) {
      throw new HansardError('invalid', `a client can follow at most ${MAX_FOLLOWS} rooms: use another client`);
    }
    const subscription: Subscription = {
      room,
      wantsGaps,
      cursor,
      buffer: [],
      readers: [],
      isRequested: false,
      failures: 0,
      retry: undefined,
      end: this.#endedBy,
    };
    if (!this.#endedBy) {
      this.#rooms.set(room, subscription);
      this.#request(subscription);
    }
    const follow: Follow<Entry> = {
      [Symbol.asyncIterator]: () => follow,
      next: () =>
        new Promise((resolve, reject) => {
          subscription.readers.push({ resolve, reject });
          deliver(subscription);
          this.#request(subscription);
        }),
      return: async () => {
        subscription.buffer.length = 0;
        this.#stop(subscription);
        this.#finish(subscription, 'done');
        return { done: true, value: undefined };
      },
    };
    return follow;
  }

  up(): void {
    this.#isOnline = true;
    for (const subscription of this.#rooms.values()) this.#request(subscription);
  }

  down(): void {
    this.#isOnline = false;
    for (const timer of this.#stopping.values()) clearTimeout(timer);
    this.#stopping.clear();
    for (const subscription of this.#rooms.values()) subscription.isRequested = false;
  }

  end(error: HansardError): void {
    this.#endedBy = error;
    this.down();
    for (const subscription of this.#rooms.values()) this.#finish(subscription, error);
  }

  onFrame({ case: type, value }: ServerFrame): void {
    if (type === 'event') this.#onEntry(value, value.seq, value.seq);
    else if (type === 'gap') this.#onEntry(value, value.fromSeq, value.toSeq);
    else if (type === 'unfollowed' && !value.status) this.#onStopped(value.room);
    else if (type === 'unfollowed' || type === 'refusal') this.#onFault(value.room, faultOf(value.status));
  }

  #onEntry(entry: Entry, from: bigint, to: bigint): void {
    const subscription = this.#rooms.get(entry.room);
    if (!subscription?.isRequested || to <= subscription.cursor) return;
    const next = subscription.cursor + 1n;
    if (from > next) {
      // Entries are missing, which a router should never cause. Ask for them again.
      this.#stop(subscription);
      this.#requestLater(subscription);
    } else if (subscription.buffer.length >= BUFFER_ENTRIES) {
      // The socket is shared with other rooms and calls, so the client keeps reading it, and pauses only this room.
      this.#stop(subscription);
    } else {
      subscription.cursor = to;
      subscription.failures = 0;
      if (entry.$typeName === 'hansard.v1.Event') subscription.buffer.push(entry);
      else if (subscription.wantsGaps) subscription.buffer.push({ ...entry, fromSeq: next });
      deliver(subscription);
    }
  }

  #onStopped(room: string): void {
    clearTimeout(this.#stopping.get(room));
    this.#stopping.delete(room);
    const subscription = this.#rooms.get(room);
    if (subscription) this.#request(subscription);
  }

  #onFault(room: string, fault: Fault): void {
    const subscription = this.#rooms.get(room);
    if (this.#stopping.has(room)) {
      // A rate limit may have refused the `unfollow` itself. A final status recurs when the follow resumes.
      if (!isRetryable(fault)) return;
      clearTimeout(this.#stopping.get(room));
      const timer = setTimeout(() => this.#unfollow(room), backoffMs(0, fault.retryMs));
      this.#stopping.set(room, timer);
    } else if (subscription?.isRequested) {
      subscription.isRequested = false;
      if (isRetryable(fault)) this.#requestLater(subscription, fault.retryMs);
      else this.#finish(subscription, refusal(fault));
    }
  }

  /** Asks the router for the entries after the cursor, if the subscription needs them and nothing delays it. */
  #request(subscription: Subscription): void {
    const { room, cursor, isRequested, retry, end, buffer } = subscription;
    if (isRequested || end || buffer.length > BUFFER_ENTRIES / 2) return;
    if (!this.#isOnline || retry !== undefined || this.#stopping.has(room)) return;
    subscription.isRequested = true;
    this.#link.send({ case: 'follow', value: { room, afterSeq: cursor } });
  }

  #requestLater(subscription: Subscription, minimumMs?: number): void {
    const resume = (): void => {
      subscription.retry = undefined;
      this.#request(subscription);
    };
    subscription.retry = setTimeout(resume, backoffMs(subscription.failures++, minimumMs));
  }

  #stop(subscription: Subscription): void {
    if (subscription.isRequested) this.#unfollow(subscription.room);
    subscription.isRequested = false;
  }

  #unfollow(room: string): void {
    this.#stopping.set(room, undefined);
    this.#link.send({ case: 'unfollow', value: { room } });
  }

  #finish(subscription: Subscription, end: HansardError | 'done'): void {
    if (!subscription.end) this.#rooms.delete(subscription.room);
    clearTimeout(subscription.retry);
    subscription.end = end;
    deliver(subscription);
  }
}

/** Serves the waiting readers. An error is thrown once, as by a generator. */
function deliver(subscription: Subscription): void {
  const { buffer, readers } = subscription;
  while (buffer.length > 0 || subscription.end) {
    const reader = readers.shift();
    if (!reader) return;
    const value = buffer.shift();
    if (value) {
      reader.resolve({ done: false, value });
    } else if (subscription.end instanceof HansardError) {
      reader.reject(subscription.end);
      subscription.end = 'done';
    } else {
      reader.resolve({ done: true, value: undefined });
    }
  }
}
