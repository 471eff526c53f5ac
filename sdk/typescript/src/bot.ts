// Runs a handler for each message in all rooms of an account. The account's read marks are the only state.
import { type Client, PAGE_SIZE, type SendOptions } from './client.js';
import { HansardError } from './errors.js';
import type { Follow } from './follows.js';
import type { Event } from './gen/hansard/v1/event_pb.js';
import { MessageService, type Unread } from './gen/hansard/v1/message_pb.js';
import { RoomService } from './gen/hansard/v1/room_pb.js';
import { OwnState } from './gen/hansard/v1/session_pb.js';
import { replyId } from './ids.js';
import type { ServerFrame } from './session.js';
import { Pause } from './time.js';

/** The pauses before the second and third attempt of a handler that throws. */
const RETRY_PAUSES_MS = [200, 1000];
/** How often the room list is read if the router cannot push its changes, and how long a failed room rests. */
const POLL_MS = 15_000;
/** The minimum time between two reads of the room list, so that a burst of changes causes only a few. */
const SYNC_PAUSE_MS = 100;
/** The feature level from which routers push changes to the room list. */
const SYNC_ROOMS_LEVEL = 4;
/** The reasons with which a follow or a call can fail after the bot has been removed from a room. */
const NO_LONGER_MEMBER = new Set<string | undefined>(['MEMBERSHIP_ENDED', 'NOT_MEMBER', 'REMOVED', 'ROOM_UNKNOWN']);
/** A bot outlasts any outage. */
const NO_DEADLINE = { deadlineMs: Infinity };

export type ReplyOptions = Omit<SendOptions, 'requestId' | 'automatic' | 'deadlineMs'>;

/** A `message` event that a bot can reply to. */
export type Message = Event & {
  /**
   * Posts a reply in the message's room, and in its thread if it has one. If the handler runs again for this message,
   * its n-th reply is not posted again, even with another text. Await it to learn of a refusal.
   */
  reply(text: string, options?: ReplyOptions): Promise<void>;
};

export type Handler = (message: Message) => unknown;

export interface BotOptions {
  /**
   * Called with the message when the handler has thrown three times, before the bot moves on. Called without one when
   * a room cannot be served. By default, the error is written to the console.
   */
  onError?: (error: unknown, room: string, message?: Event) => unknown;
}

/**
 * Calls `handler` for each message in the account's current and future rooms, in order per room, and skips the
 * account's own, automatic and imported messages. Rejects when the client ends, or if the account may not list its
 * rooms.
 */
export function runBot(client: Client, handler: Handler, { onError = logError }: BotOptions = {}): Promise<never> {
  return new Bot(client, handler, onError).run();
}

function logError(error: unknown, room: string, message?: Event): void {
  console.error(`hansard: ${message ? `skipped message ${message.seq} in` : 'cannot serve'} room ${room}:`, error);
}

class Bot {
  readonly #client: Client;
  readonly #handler: Handler;
  readonly #onError: NonNullable<BotOptions['onError']>;
  /** The rooms that are being served, each with its follow once that has started. */
  readonly #rooms = new Map<string, Follow<Event> | undefined>();
  readonly #pauses = new Set<Pause>();
  readonly #idle = new Pause();
  #needsSync = false;
  #stopped: { cause: unknown } | undefined;

  constructor(client: Client, handler: Handler, onError: NonNullable<BotOptions['onError']>) {
    this.#client = client;
    this.#handler = handler;
    this.#onError = onError;
  }

  async run(): Promise<never> {
    const stopListening = this.#client.onFrame(frame => {
      if (this.#changesRooms(frame)) this.#requestSync();
    });
    void this.#client.ended.then(error => this.#stop(error));
    try {
      while (!this.#stopped) {
        this.#needsSync = false;
        const isPushed = await this.#sync();
        await this.#sleep(SYNC_PAUSE_MS);
        if (!this.#needsSync && !this.#stopped) await this.#idle.wait(isPushed ? Infinity : POLL_MS);
      }
    } catch (error) {
      this.#stop(error);
    }
    stopListening();
    throw this.#stopped?.cause;
  }

  #stop(cause: unknown): void {
    this.#stopped ??= { cause };
    for (const pause of [this.#idle, ...this.#pauses]) pause.interrupt();
    for (const follow of this.#rooms.values()) void follow?.return();
  }

  #changesRooms({ case: type, value }: ServerFrame): boolean {
    if (type === 'ownChange') return value.state === OwnState.ROOM || value.state === OwnState.ROOM_LIST;
    return type === 'welcome' || (type === 'readMark' && !this.#rooms.has(value.room));
  }

  #requestSync(): void {
    this.#needsSync = true;
    this.#idle.interrupt();
  }

  /** Starts serving the rooms that are new. Returns whether the router will report the next change. */
  async #sync(): Promise<boolean> {
    // The list's read marks may be outdated for these rooms. One that ends meanwhile requests another sync.
    const served = new Set(this.#rooms.keys());
    const canSync = this.#client.welcome.featureLevel >= SYNC_ROOMS_LEVEL;
    let [pageToken, isPushed] = ['', canSync];
    do {
      const request = { pageSize: PAGE_SIZE, pageToken };
      const page = canSync
        ? await this.#client.call(MessageService.method.syncRooms, request, NO_DEADLINE)
        : await this.#client.call(MessageService.method.listUnread, request, NO_DEADLINE);
      const rooms = 'unread' in page ? page.unread : page.rooms.flatMap(({ room, unread }) => (room && unread) ?? []);
      for (const unread of rooms) {
        if (!served.has(unread.room) && !this.#rooms.has(unread.room)) void this.#serve(unread);
      }
      isPushed &&= !page.incomplete;
      pageToken = page.nextPageToken;
    } while (pageToken);
    return isPushed;
  }

  async #serve(unread: Unread): Promise<void> {
    const { room } = unread;
    this.#rooms.set(room, undefined);
    try {
      await this.#readRoom(unread);
    } catch (error) {
      if (!this.#stopped && !(error instanceof HansardError && NO_LONGER_MEMBER.has(error.reason))) {
        await this.#report(error, room);
        await this.#sleep(POLL_MS);
      }
    }
    this.#rooms.delete(room);
    this.#requestSync();
  }

  /** Handles a room's messages until the bot's membership ends. */
  async #readRoom(unread: Unread): Promise<void> {
    const { room } = unread;
    const { person } = this.#client;
    const start = await this.#start(unread);
    if (start === undefined || this.#stopped) return;
    const follow = this.#client.follow(room, start);
    this.#rooms.set(room, follow);
    for await (const event of follow) {
      // If the bot was added again, the next sync starts at that point and skips the time in between.
      if (event.kind === 'removed' ? event.person === person : event.kind === 'left' && event.sender === person) return;
      if (event.kind !== 'message' || event.sender === person || event.automatic || !event.text) continue;
      await this.#handle(event);
      if (this.#stopped) return;
      await this.#client.call(MessageService.method.markRead, { room, seq: event.seq }, NO_DEADLINE);
    }
  }

  /** Returns the seq after which messages are unhandled, or undefined if the bot is no longer a member. */
  async #start({ room, messages, readSeq, headSeq }: Unread): Promise<bigint | undefined> {
    if (messages === 0n) return headSeq;
    // Joining does not move the read mark, and the history from before it may be visible.
    let pageToken = '';
    do {
      const request = { room, pageSize: PAGE_SIZE, pageToken };
      const page = await this.#client.call(RoomService.method.listMembers, request, NO_DEADLINE);
      const own = page.members.find(member => member.person === this.#client.person);
      if (own) return own.sinceSeq > readSeq ? own.sinceSeq : readSeq;
      pageToken = page.nextPageToken;
    } while (pageToken);
    return undefined;
  }

  async #handle(event: Event): Promise<void> {
    for (let attempt = 0; !this.#stopped; attempt++) {
      try {
        return await this.#attempt(event);
      } catch (error) {
        if (this.#stopped) return;
        const pause = RETRY_PAUSES_MS[attempt];
        if (pause === undefined) return await this.#report(error, event.room, event);
        await this.#sleep(pause);
      }
    }
  }

  /** Runs the handler once. Its replies are sent in order, and are settled on return even if it did not await them. */
  async #attempt(event: Event): Promise<void> {
    let count = 0;
    let settled = Promise.resolve();
    const reply = (text: string, options?: ReplyOptions): Promise<void> => {
      const n = count++;
      const sent = settled.then(() => this.#reply(event, n, text, options));
      settled = sent.catch(() => {});
      return sent;
    };
    try {
      await this.#handler({ ...event, reply });
    } finally {
      await settled;
    }
  }

  async #reply({ room, seq, threadSeq }: Event, n: number, text: string, options?: ReplyOptions): Promise<void> {
    const requestId = await replyId(room, seq, n);
    const fields = { ...options, threadSeq: options?.threadSeq ?? threadSeq, requestId, automatic: true };
    try {
      const receipt = await this.#client.send(room, text, { ...fields, ...NO_DEADLINE });
      this.#client.provisional.markAsReply(receipt, seq);
    } catch (error) {
      // An earlier run has sent this reply with another text.
      if (!(error instanceof HansardError && error.reason === 'REQUEST_REUSED')) throw error;
    }
  }

  async #report(error: unknown, room: string, message?: Event): Promise<void> {
    try {
      await this.#onError(error, room, message);
    } catch (failure) {
      logError(new AggregateError([error, failure], '`onError` failed'), room, message);
    }
  }

  async #sleep(ms: number): Promise<void> {
    if (this.#stopped) return;
    const pause = new Pause();
    this.#pauses.add(pause);
    await pause.wait(ms);
    this.#pauses.delete(pause);
  }
}
