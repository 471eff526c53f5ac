// Maintains one WebSocket session with a router: connects, sends `hello`, pings, and reconnects after any failure.
import type { ConnectRequestJson, ConnectResponseJson, WelcomeJson } from '../gen/hansard/v1/session_pb.ts';
import { clusterNow } from '../shared/clock.ts';
import { type Fault, faultOf, milliseconds, NOTICE, PERMISSION_DENIED, UNAUTHENTICATED } from './fault.ts';

/** The timeout for connecting and for the `welcome`. A blocked address causes no error in a browser, only silence. */
const DIAL_MS = 8000;
/** The timeout for a ping after the machine wakes up. */
const WAKE_TIMEOUT_MS = 4000;
/** While calls are pending, this much silence triggers a ping. The session is dead after the same time again. */
const PENDING_TIMEOUT_MS = 3000;
/** A timer that is later than this was throttled or suspended, so a frame may be waiting behind it. */
const LATE_TIMER_MS = 1000;
/**
 * How long the network counts as slow after an overdue pong. A browser reports only complete frames, so a large one on
 * a thin link looks like silence. Dropping every such session would repeat the same call for ever.
 */
const SLOW_NETWORK_MS = 300_000;
const MAX_BACKOFF_MS = 8000;
/** A session ends when its token expires, so it is renewed this much earlier. */
const RENEW_MARGIN_MS = 60_000;
const MAX_TIMER_MS = 2 ** 31 - 1;

/** A token, or why there is none: the user is signed out, no router responds, or this router refuses the user. */
export type Token = { token: string } | { fault: Fault } | 'signed-out' | 'unreachable';

export interface LinkEvents {
  up(welcome: WelcomeJson): void;
  frame(frame: ConnectResponseJson): void;
  down(): void;
  /** The user is no longer signed in. Call `begin` after the next sign-in. */
  signedOut(fault?: Fault): void;
  /** The user must accept a notice. Call `begin` afterwards. */
  halted(): void;
}

export class Link {
  private socket: WebSocket | undefined;
  /** The page's own router first, then the other routers of its site, then the rest. */
  private addresses: string[];
  private current = 0;
  private isEstablished = false;
  private ended = true;
  private failures = 0;
  private retry: ReturnType<typeof setTimeout> | undefined;
  private idleTimer: ReturnType<typeof setTimeout> | undefined;
  private callTimer: ReturnType<typeof setTimeout> | undefined;
  private renewal: ReturnType<typeof setTimeout> | undefined;
  private pingMs = 20_000;
  private nonce = 0;
  private inFlight = 0;
  private slowUntil = 0;
  private refusedToken = false;

  constructor(
    home: string,
    private readonly agent: string,
    private readonly token: (fresh: boolean) => Promise<Token>,
    private readonly on: LinkEvents,
  ) {
    this.addresses = [home];
  }

  begin(): void {
    this.ended = false;
    this.refusedToken = false;
    this.scheduleDial(0);
  }

  end(): void {
    this.ended = true;
    clearTimeout(this.retry);
    this.drop();
  }

  get isUp(): boolean {
    return this.isEstablished;
  }

  /** The address of the session's router, unless that is the page's own router. */
  get alternate(): string | undefined {
    return this.current ? this.addresses[this.current] : undefined;
  }

  send(frame: ConnectRequestJson): boolean {
    if (!this.isEstablished || !this.socket) return false;
    this.socket.send(JSON.stringify(frame));
    if (frame.call && !this.inFlight++) this.resetCallTimer();
    return true;
  }

  /** Called when the network returns or the machine wakes up. Checks the connection or reconnects immediately. */
  wake(): void {
    if (this.ended) return;
    if (this.isEstablished) {
      this.ping();
      this.resetIdleTimer(WAKE_TIMEOUT_MS);
    } else if (!this.socket) {
      this.failures = 0;
      this.scheduleDial(0);
    }
  }

  private scheduleDial(wait: number): void {
    clearTimeout(this.retry);
    this.retry = setTimeout(() => void this.dial(), wait);
  }

  private backOff(): number {
    const maxDelay = Math.min(MAX_BACKOFF_MS, 100 * 2 ** this.failures++);
    return maxDelay * (0.5 + Math.random() / 2);
  }

  private async dial(): Promise<void> {
    if (this.ended || this.socket) return;
    const token = await this.token(this.refusedToken);
    if (this.ended || this.socket) return;
    if (token === 'unreachable') return this.scheduleDial(this.backOff());
    if (token === 'signed-out') return this.leave();
    if ('fault' in token) return this.leave(token.fault);

    const address = this.addresses[this.current] as string;
    const socket = new WebSocket(address, 'hansard.v1.json');
    this.socket = socket;
    this.resetIdleTimer(DIAL_MS);
    socket.onopen = () => socket.send(JSON.stringify({ hello: { token: token.token, agent: this.agent } }));
    socket.onmessage = ({ data }) => {
      if (this.socket !== socket) return;
      this.resetIdleTimer(this.isEstablished ? this.pingMs * 2.5 : DIAL_MS);
      this.onFrame(JSON.parse(data as string) as ConnectResponseJson);
    };
    socket.onclose = () => this.socket === socket && this.reconnect(this.backOff());
  }

  private onFrame(frame: ConnectResponseJson): void {
    if (frame.reply) this.inFlight--;
    this.resetCallTimer();
    if (frame.welcome) {
      this.onWelcome(frame.welcome);
    } else if (frame.reconnect) {
      const fault = faultOf(frame.reconnect.status);
      if (fault.reason === NOTICE) return this.on.halted();
      // A DMZ router of release 0.4 also lists internal routers, and a user's zone can change.
      const isWrongAlternate = fault.reason === 'WRONG_ZONE' && this.current > 0;
      if (fault.code === PERMISSION_DENIED && !isWrongAlternate) return this.leave(fault);
      if (fault.code === UNAUTHENTICATED) {
        // Try a new token. If that is refused too, the user must sign in.
        if (this.refusedToken) return this.leave(fault);
        this.refusedToken = true;
      }
      this.reconnect(milliseconds(frame.reconnect.after) || this.backOff());
    } else {
      this.on.frame(frame);
    }
  }

  private onWelcome(welcome: WelcomeJson): void {
    this.isEstablished = true;
    this.failures = 0;
    this.refusedToken = false;
    for (const address of welcome.alternates ?? []) {
      if (!this.addresses.includes(address)) this.addresses.push(address);
    }
    this.pingMs = milliseconds(welcome.pingInterval) || this.pingMs;
    this.resetIdleTimer(this.pingMs * 2.5);
    if (welcome.expires) {
      const remaining = Date.parse(welcome.expires) - clusterNow() - RENEW_MARGIN_MS;
      this.renewal = setTimeout(() => this.renew(), Math.min(Math.max(remaining, 5000), MAX_TIMER_MS));
    }
    this.on.up(welcome);
  }

  private renew(): void {
    this.refusedToken = true;
    this.reconnect(0, false);
  }

  private ping(): void {
    this.send({ ping: { nonce: String(++this.nonce) } });
  }

  /** Drops the session unless a frame arrives within the timeout, and sends pings in the meantime. */
  private resetIdleTimer(timeoutMs: number): void {
    clearTimeout(this.idleTimer);
    const until = Date.now() + timeoutMs;
    const check = (): void => {
      if (Date.now() >= until) return this.reconnect(this.backOff());
      this.ping();
      this.idleTimer = setTimeout(check, Math.min(this.pingMs, Math.max(0, until - Date.now())));
    };
    this.idleTimer = setTimeout(check, Math.min(this.pingMs * 0.9, timeoutMs));
  }

  /** While calls are pending, pings a silent router, and drops the session if it stays silent. */
  private resetCallTimer(pingedAt = 0): void {
    clearTimeout(this.callTimer);
    if (!this.inFlight) return;
    this.callTimer = setTimeout(() => {
      if (Date.now() - pingedAt > PENDING_TIMEOUT_MS + LATE_TIMER_MS) {
        this.ping();
        this.resetCallTimer(Date.now());
      } else {
        if (Date.now() >= this.slowUntil) this.reconnect(this.backOff());
        this.slowUntil = Date.now() + SLOW_NETWORK_MS;
      }
    }, PENDING_TIMEOUT_MS);
  }

  /**
   * Drops the session and reconnects. With `elsewhere`, uses the next address, or the page's own router after a session
   * with another router.
   */
  private reconnect(wait: number, elsewhere = true): void {
    const returnsHome = this.isEstablished && this.current > 0;
    this.drop();
    if (elsewhere) this.current = returnsHome ? 0 : (this.current + 1) % this.addresses.length;
    if (!this.ended) this.scheduleDial(wait);
  }

  private leave(fault?: Fault): void {
    this.ended = true;
    this.drop();
    this.on.signedOut(fault);
  }

  private drop(): void {
    clearTimeout(this.idleTimer);
    clearTimeout(this.callTimer);
    clearTimeout(this.renewal);
    const { socket, isEstablished } = this;
    this.socket = undefined;
    this.isEstablished = false;
    this.inFlight = 0;
    if (socket) {
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close();
    }
    if (isEstablished) this.on.down();
  }
}
