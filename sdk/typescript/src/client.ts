// The client: typed calls, follows and conveniences on top of one session.
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { Calls, type Method, type ProvisionalHandler } from './calls.js';
import { encodeRequest } from './encode.js';
import { HansardError } from './errors.js';
import { type Follow, Follows } from './follows.js';
import type { Event, Gap } from './gen/hansard/v1/event_pb.js';
import { MessageService, type SendMessageRequest } from './gen/hansard/v1/message_pb.js';
import { type Commit, type Room, RoomService } from './gen/hansard/v1/room_pb.js';
import type { Welcome } from './gen/hansard/v1/session_pb.js';
import { newRequestId, parseRoom, parseSeq, type Seq } from './ids.js';
import { Link, type Token } from './link.js';
import { type LossHandler, logLoss, Provisional } from './provisional.js';
import type { ServerFrame } from './session.js';
import { type Dial, socketUrl } from './socket.js';
import { MAX_TIMER_MS } from './time.js';

const DEFAULT_DEADLINE_MS = 30_000;
/** The largest page that a router returns. */
export const PAGE_SIZE = 1000;

export interface ConnectOptions {
  /** The web address of a router, or several. They are tried in order, and the routers name further ones. */
  url: string | readonly string[];
  token: Token;
  /** How long `connect` and each call are retried, in milliseconds. 30,000 by default; may be `Infinity`. */
  deadlineMs?: number | undefined;
  /** Called if a change with a provisional ack cannot be resent. By default, the error is written to the console. */
  onLost?: LossHandler | undefined;
  /** Called before any call that made a provisional change resolves. */
  onProvisional?: ProvisionalHandler | undefined;
}

export interface CallOptions {
  /** Overrides the client's deadline for this call. */
  deadlineMs?: number | undefined;
}

/** The optional fields of `SendMessageRequest`. */
export interface SendOptions
  extends CallOptions,
    Partial<Omit<SendMessageRequest, '$typeName' | '$unknown' | 'room' | 'text' | 'threadSeq'>> {
  /** The seq of the message to reply to in a thread. */
  threadSeq?: Seq | undefined;
}

/** Where and when a message was committed, with the id of its request. */
export type Receipt = Commit & { requestId: string };

/** A connection to a cluster, which outlives the failures of routers. Create one with `connect`. */
export class Client {
  /** Resolves with the cause when the client has ended: it was closed, or the cluster no longer admits it. */
  readonly ended: Promise<HansardError>;
  /** @internal */
  readonly provisional: Provisional;
  readonly #link: Link;
  readonly #calls: Calls;
  readonly #follows: Follows;
  readonly #listeners = new Set<(frame: ServerFrame) => void>();
  readonly #deadlineMs: number;

  private constructor(options: ConnectOptions, dial: Dial) {
    const { url, token, deadlineMs = DEFAULT_DEADLINE_MS, onLost = logLoss, onProvisional } = options;
    const urls = [...new Set([url ?? []].flat().map(socketUrl))];
    if (urls.length === 0) throw new HansardError('invalid', 'no router specified: pass `url`');
    if (!token) throw new HansardError('invalid', 'no token specified: pass `token`');
    this.#deadlineMs = checkDeadline(deadlineMs);
    let onEnded: (error: HansardError) => void;
    this.ended = new Promise(resolve => {
      onEnded = resolve;
    });
    this.#link = new Link(
      { urls, token, deadlineMs, dial },
      {
        frame: frame => this.#onFrame(frame),
        down: () => {
          this.#calls.down();
          this.#follows.down();
        },
        ended: error => {
          onEnded(error);
          this.#calls.end(error);
          this.#follows.end(error);
          this.provisional.end(error);
        },
      },
    );
    this.#calls = new Calls(this.#link, onProvisional);
    this.#follows = new Follows(this.#link);
    this.provisional = new Provisional(
      (method, request) => this.#calls.invoke(method, encodeRequest(method.input, request), DEFAULT_DEADLINE_MS),
      onLost,
    );
  }

  /** @internal */
  static async open(options: ConnectOptions, dial: Dial): Promise<Client> {
    const client = new Client(options, dial);
    const [link, deadlineMs] = [client.#link, client.#deadlineMs];
    const giveUp = (): void => {
      const advice = 'check that the URL is the address of the web client, and that its certificate is trusted';
      const message = `no session within ${deadlineMs} ms (${link.lastFailure}): ${advice}`;
      link.end(new HansardError('unreachable', message));
    };
    const timer = Number.isFinite(deadlineMs) ? setTimeout(giveUp, deadlineMs) : undefined;
    const welcomed = new Promise<undefined>(resolve => client.onFrame(() => resolve(undefined)));
    void link.run();
    const error = await Promise.race([welcomed, client.ended]);
    clearTimeout(timer);
    client.#listeners.clear();
    if (error) throw error;
    return client;
  }

  /** The id of the user or bot that the token belongs to. */
  get person(): string {
    return this.welcome.person;
  }

  /** The `welcome` frame of the most recent session. */
  get welcome(): Welcome {
    return this.#link.welcome as Welcome;
  }

  /** Calls any unary method. A missing `requestId` is generated once, and reused for every retry. */
  async call<Input extends DescMessage, Output extends DescMessage>(
    method: Method<Input, Output>,
    request: MessageInitShape<Input>,
    { deadlineMs = this.#deadlineMs }: CallOptions = {},
  ): Promise<MessageShape<Output>> {
    if (method?.methodKind !== 'unary') {
      throw new HansardError('invalid', 'pass a unary method from `hansard/v1`, such as RoomService.method.getRoom');
    }
    const encoded = encodeRequest(method.input, request);
    const response = await this.#calls.invoke(method, encoded, checkDeadline(deadlineMs));
    this.provisional.observe(encoded.body, response);
    return response;
  }

  /** Posts a message, and resolves once it is committed. To keep messages in order, await each before the next. */
  async send(room: string, text: string, options: SendOptions = {}): Promise<Receipt> {
    const { deadlineMs, threadSeq = 0n, ...fields } = options;
    if (typeof text !== 'string') throw new HansardError('invalid', `the text must be a string, not ${typeof text}`);
    // A router that reports no feature level would silently ignore the option.
    if (fields.alsoInRoom && !this.welcome.featureLevel) {
      throw new HansardError('invalid', '`alsoInRoom` needs a newer release on all routers and nodes');
    }
    const requestId = fields.requestId || newRequestId();
    const request = { ...fields, requestId, room: parseRoom(room), text, threadSeq: parseSeq(threadSeq) };
    const { commit } = await this.call(MessageService.method.sendMessage, request, { deadlineMs });
    return { ...(commit as Commit), requestId };
  }

  /**
   * Resolves when no change is provisional, which takes as long as its office stays isolated. The client resends
   * provisional changes after a failover, but keeps them only in memory, so await this before `close`. Rejects if the
   * client ends first.
   */
  settled(): Promise<void> {
    return this.provisional.settled();
  }

  /** Yields a room's stored events after a seq, oldest first, and ends at the newest. */
  async *history(room: string, afterSeq: Seq = 0n): AsyncGenerator<Event, void> {
    const request = { room: parseRoom(room), afterSeq: parseSeq(afterSeq), pageSize: PAGE_SIZE };
    for (;;) {
      const { events, toSeq, headSeq } = await this.call(MessageService.method.listHistory, request);
      yield* events;
      if (toSeq >= headSeq || toSeq <= request.afterSeq) return;
      request.afterSeq = toSeq;
    }
  }

  /**
   * Yields a room's stored and live events after a seq, each once and in order, across reconnects. Throws
   * `MEMBERSHIP_ENDED` after the last event that a former member may see. With `gaps`, it also yields the ranges of
   * seqs that are hidden from this user.
   */
  follow(room: string, afterSeq?: Seq, options?: { gaps?: false }): Follow<Event>;
  follow(room: string, afterSeq: Seq, options: { gaps: boolean }): Follow<Event | Gap>;
  follow(room: string, afterSeq: Seq = 0n, { gaps = false }: { gaps?: boolean } = {}): Follow<Event | Gap> {
    return this.#follows.add(parseRoom(room), parseSeq(afterSeq), gaps);
  }

  /** Returns the rooms that this user is a member of. Fails if a network partition hides some of them. */
  async rooms(): Promise<Room[]> {
    const { rooms, incomplete } = await this.#listRooms();
    if (!incomplete) return rooms;
    throw new HansardError('unreachable', 'some rooms are in an unreachable office: call `listRooms` for the others');
  }

  /** Returns the user's room with exactly this name. Names are not unique, so it fails if several rooms match. */
  async findRoom(name: string): Promise<Room> {
    const { rooms, incomplete } = await this.#listRooms();
    const matches = rooms.filter(room => room.name === name);
    const [room, another] = matches;
    if (!room && incomplete) {
      const message = `no reachable room is named "${name}", but an office is unreachable: try again`;
      throw new HansardError('unreachable', message);
    }
    if (!room) throw new HansardError('invalid', `none of your rooms is named "${name}": check the name, or join it`);
    if (another) {
      const ids = matches.map(match => match.id).join(', ');
      throw new HansardError('invalid', `several of your rooms are named "${name}": use one of the ids ${ids}`);
    }
    return room;
  }

  /**
   * Calls `listener` with every frame from the router, such as `welcome`, `typing` or `ownChange`. Events may repeat
   * here; use `follow` for those. Returns a function that removes the listener.
   */
  onFrame(listener: (frame: ServerFrame) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Ends the session, and fails the pending calls and the follows. An open client keeps Node.js running. */
  close(): void {
    this.#link.end(new HansardError('closed', 'the client is closed'));
  }

  async #listRooms(): Promise<{ rooms: Room[]; incomplete: boolean }> {
    const rooms: Room[] = [];
    let [pageToken, incomplete] = ['', false];
    do {
      const page = await this.call(RoomService.method.listRooms, { pageSize: PAGE_SIZE, pageToken });
      rooms.push(...page.rooms);
      incomplete ||= page.incomplete;
      pageToken = page.nextPageToken;
    } while (pageToken);
    return { rooms, incomplete };
  }

  #onFrame(frame: ServerFrame): void {
    if (frame.case === 'welcome') {
      this.#calls.up();
      this.#follows.up();
    } else if (frame.case === 'reply') {
      this.#calls.onReply(frame.value);
    } else {
      this.#follows.onFrame(frame);
    }
    // A listener that throws must not look like a fault of the session.
    for (const listener of this.#listeners) queueMicrotask(() => listener(frame));
  }
}

function checkDeadline(ms: number): number {
  if (ms === Infinity || (typeof ms === 'number' && ms > 0 && ms <= MAX_TIMER_MS)) return ms;
  throw new HansardError('invalid', `\`deadlineMs\` is ${ms}: pass a number from 1 to ${MAX_TIMER_MS}, or Infinity`);
}
