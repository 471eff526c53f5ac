// Keeps one session open: gets tokens, rotates over the routers and backs off.
import { HansardError, isRetryable, messageOf, refusal, UNAUTHENTICATED } from './errors.js';
import type { Welcome } from './gen/hansard/v1/session_pb.js';
import { type ClientFrame, type ServerFrame, Session, type SessionEnd } from './session.js';
import { type Dial, socketUrl } from './socket.js';
import { backoffMs, Pause } from './time.js';

/** A token, or a function that returns a current one. The function is called for every attempt to connect. */
export type Token = string | (() => string | Promise<string>);

/** How long a token function may take, so that one stuck call does not stop the client from reconnecting. */
const TOKEN_TIMEOUT_MS = 30_000;
/** A session must last this long to reset the backoff, so that a router that ends each session is not flooded. */
const STABLE_MS = 1000;
/** The number of remembered routers, in addition to the configured ones. */
const MAX_ALTERNATES = 64;

export interface LinkOptions {
  /** WebSocket URLs, at least one. */
  urls: readonly string[];
  token: Token;
  deadlineMs: number;
  dial: Dial;
}

export interface LinkEvents {
  /** A frame of the current session, starting with `welcome`. */
  frame(frame: ServerFrame): void;
  /** The current session has ended. */
  down(): void;
  /** There will be no further session. */
  ended(error: HansardError): void;
}

export class Link {
  /** The most recent session's `welcome`. */
  welcome: Welcome | undefined;
  /** Why the most recent session or attempt ended. */
  lastFailure = 'no router responded';
  readonly #options: LinkOptions;
  readonly #events: LinkEvents;
  readonly #pause = new Pause();
  #urls: readonly string[];
  #session: Session | undefined;
  #hasEnded = false;
  /** When the routers first rejected a token, since the last `welcome`. */
  #rejectedSince: number | undefined;

  constructor(options: LinkOptions, events: LinkEvents) {
    this.#options = options;
    this.#events = events;
    this.#urls = options.urls;
  }

  /** Opens sessions until `end` is called or a failure is permanent. Never rejects. */
  async run(): Promise<void> {
    let url = this.#urls[0] as string;
    for (let failures = 0; !this.#hasEnded; failures++) {
      const started = performance.now();
      const end = await this.#attempt(url);
      if (this.#hasEnded) return;
      this.lastFailure = `${url}: ${end.cause}`;
      if (this.#session?.wasWelcomed) {
        if (performance.now() - started >= STABLE_MS) failures = 0;
        this.#events.down();
      } else {
        this.#endIfPermanent(end);
      }
      this.#session = undefined;
      url = this.#trusted(end.address) ?? (this.#urls[(this.#urls.indexOf(url) + 1) % this.#urls.length] as string);
      if (!this.#hasEnded) await this.#pause.wait(backoffMs(failures, end.waitMs));
    }
  }

  send(frame: ClientFrame): void {
    this.#session?.send(frame);
  }

  end(error: HansardError): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#session?.end({ cause: error.message });
    this.#pause.interrupt();
    this.#events.ended(error);
  }

  async #attempt(url: string): Promise<SessionEnd> {
    let token: string;
    try {
      token = await this.#token();
    } catch (error) {
      const cause = `cannot get a token: ${messageOf(error)}`;
      // At the start this is probably a mistake in the configuration. Later it is probably an outage.
      if (!this.welcome) this.end(new HansardError('unauthenticated', cause, { cause: error }));
      return { cause };
    }
    if (this.#hasEnded) return { cause: 'the client has ended' };
    try {
      this.#session = new Session(this.#options.dial, url, token, frame => this.#onFrame(frame));
    } catch (error) {
      return { cause: messageOf(error) };
    }
    return this.#session.ended;
  }

  async #token(): Promise<string> {
    const { token } = this.#options;
    if (typeof token === 'string') return token.trim();
    const pending = token();
    try {
      const result = await Promise.race([pending, this.#pause.wait(TOKEN_TIMEOUT_MS)]);
      if (typeof result !== 'string') throw new Error('the token function did not return a string in time');
      return result.trim();
    } finally {
      this.#pause.interrupt();
    }
  }

  #onFrame(frame: ServerFrame): void {
    if (frame.case === 'welcome') {
      if (this.welcome && this.welcome.person !== frame.value.person) {
        // Request ids and read marks belong to one user, so a retry as another user would take effect again.
        this.end(new HansardError('unauthenticated', 'the new token belongs to another user: connect a new client'));
        return;
      }
      this.welcome = frame.value;
      this.#rejectedSince = undefined;
      const alternates = frame.value.alternates.flatMap(address => this.#trusted(address) ?? []);
      // Earlier alternates are kept, because a router may not know all others, and may be lost with its office.
      const { urls } = this.#options;
      this.#urls = [...new Set([...urls, ...alternates, ...this.#urls])].slice(0, urls.length + MAX_ALTERNATES);
    }
    this.#events.frame(frame);
  }

  /** Ends the link if a router refused to open a session, and another attempt cannot succeed. */
  #endIfPermanent({ fault }: SessionEnd): void {
    if (!fault) return;
    if (fault.code === UNAUTHENTICATED) {
      // A token function gets a second chance at the start. Later, its source gets until the deadline to renew it.
      const since = this.#rejectedSince;
      this.#rejectedSince ??= performance.now();
      const isOverdue = since !== undefined && (!this.welcome || performance.now() - since >= this.#options.deadlineMs);
      if (typeof this.#options.token === 'string' || isOverdue) this.end(refusal(fault));
    } else if (!isRetryable(fault) && fault.reason !== 'TOO_MANY_SESSIONS') {
      this.end(refusal(fault));
    }
  }

  /** Returns the URL for an address that a router named, unless it is malformed or would give up TLS. */
  #trusted(address: string | undefined): string | undefined {
    if (!address || !/^(http|ws)s?:\/\//.test(address) || !URL.canParse(address)) return undefined;
    const url = socketUrl(address);
    const allowsPlaintext = this.#options.urls.some(own => own.startsWith('ws:'));
    return allowsPlaintext || url.startsWith('wss:') ? url : undefined;
  }
}
