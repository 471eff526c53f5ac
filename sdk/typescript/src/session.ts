// One session with one router, from dialling until the connection ends.
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { describeFault, type Fault, faultOf, messageOf, milliseconds } from './errors.js';
import { ConnectRequestSchema, type ConnectResponse, ConnectResponseSchema } from './gen/hansard/v1/session_pb.js';
import { VERSION } from './gen/version.js';
import type { Dial, Socket } from './socket.js';

/** Silence is counted in ticks, not by the clock, so that a blocked event loop is not mistaken for a dead router. */
const TICK_MS = 1000;
/** How long a router may take to accept the connection and send `welcome`. It queues a `hello` for up to 5 s. */
const WELCOME_TICKS = 8;
/** How long a router may be silent after the client has sent a frame, before it is pinged. */
const PROBE_TICKS = 2;
/** How long a router may be silent after a ping. A page of history of 1 MiB must arrive within this time. */
const PONG_TICKS = 15;

export type ClientFrame = NonNullable<MessageInitShape<typeof ConnectRequestSchema>['frame']>;
/** A frame from the router. Its `case` is undefined if this SDK does not know the frame's type. */
export type ServerFrame = ConnectResponse['frame'];

export interface SessionEnd {
  cause: string;
  /** The router's status, if it ended the session itself. */
  fault?: Fault;
  /** How long the router asked the client to wait. */
  waitMs?: number;
  /** The router to use next, if this one named it. */
  address?: string;
}

export class Session {
  readonly ended: Promise<SessionEnd>;
  readonly #socket: Socket;
  readonly #ticker: ReturnType<typeof setInterval>;
  readonly #onFrame: (frame: ServerFrame) => void;
  #resolve: ((end: SessionEnd) => void) | undefined;
  /** The router's keepalive interval, which is known from `welcome` onwards. */
  #idleTicks: number | undefined;
  #silentTicks = 0;
  #hasSent = false;
  #hasPinged = false;

  constructor(dial: Dial, url: string, token: string, onFrame: (frame: ServerFrame) => void) {
    this.#onFrame = onFrame;
    this.ended = new Promise(resolve => {
      this.#resolve = resolve;
    });
    this.#socket = dial(url, {
      open: () => this.send({ case: 'hello', value: { token, agent: `hansard-typescript/${VERSION}` } }),
      message: bytes => this.#receive(bytes),
      close: cause => this.end({ cause }),
    });
    this.#ticker = setInterval(() => this.#tick(), TICK_MS);
  }

  get wasWelcomed(): boolean {
    return this.#idleTicks !== undefined;
  }

  send(frame: ClientFrame): void {
    if (!this.#resolve) return;
    if (!this.#hasSent && !this.#hasPinged && this.wasWelcomed) this.#silentTicks = 0;
    this.#hasSent = true;
    this.#socket.send(toBinary(ConnectRequestSchema, create(ConnectRequestSchema, { frame })));
  }

  end(end: SessionEnd): void {
    const resolve = this.#resolve;
    if (!resolve) return;
    this.#resolve = undefined;
    clearInterval(this.#ticker);
    this.#socket.close();
    resolve(end);
  }

  #receive(bytes: Uint8Array): void {
    if (!this.#resolve) return;
    this.#silentTicks = 0;
    this.#hasSent = this.#hasPinged = false;
    try {
      this.#dispatch(fromBinary(ConnectResponseSchema, bytes).frame);
    } catch (error) {
      this.end({ cause: `the router sent a malformed frame: ${messageOf(error)}` });
    }
  }

  #dispatch(frame: ServerFrame): void {
    if (frame.case === 'reconnect') {
      const { status, after, address } = frame.value;
      const fault = faultOf(status);
      this.end({ cause: describeFault(fault), fault, waitMs: milliseconds(after) || (fault.retryMs ?? 0), address });
    } else if (frame.case === 'refusal' && !this.wasWelcomed) {
      const fault = faultOf(frame.value.status);
      this.end({ cause: describeFault(fault), fault, waitMs: fault.retryMs ?? 0 });
    } else {
      if (frame.case === 'welcome') this.#idleTicks = Math.max(1, milliseconds(frame.value.pingInterval) / TICK_MS);
      if (this.wasWelcomed) this.#onFrame(frame);
    }
  }

  #tick(): void {
    const silent = ++this.#silentTicks;
    if (this.#idleTicks === undefined) {
      if (silent >= WELCOME_TICKS) this.end({ cause: 'the router did not open a session in time' });
    } else if (this.#hasPinged) {
      if (silent >= PONG_TICKS) this.end({ cause: 'the router stopped responding' });
    } else if (silent >= (this.#hasSent ? PROBE_TICKS : this.#idleTicks)) {
      this.send({ case: 'ping', value: {} });
      this.#hasPinged = true;
      this.#silentTicks = 0;
    }
  }
}
