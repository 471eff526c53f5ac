// One session at a time with some router: dials, says hello, pings, and comes back after whatever ends it.
import type { ConnectRequestJson, ConnectResponseJson, WelcomeJson } from '../gen/hansard/v1/session_pb.ts';
import { clusterNow } from '../shared/clock.ts';
import { type Fault, faultOf, milliseconds, NOTICE, PERMISSION_DENIED, UNAUTHENTICATED } from './fault.ts';

/** What a dial and its hello may take. A browser tells of a blocked address by silence alone. */
const DIAL_MS = 8000;
/** How soon a router that lives answers, when the machine wakes up. */
const ANSWER_MS = 4000;
const LONGEST_WAIT_MS = 8000;
/** The session ends with its token: a new one begins so much earlier. */
const BEFORE_END_MS = 60_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A token, or why there is none: nobody is signed in, nobody answers, or this is no place for whoever is signed in. */
export type Token = { token: string } | { fault: Fault } | 'signed-out' | 'unreachable';

export interface LinkEvents {
  up(welcome: WelcomeJson): void;
  frame(frame: ConnectResponseJson): void;
  down(): void;
  /** Nobody is signed in any more: `begin` goes on after a new sign-in. */
  signedOut(fault?: Fault): void;
  /** A notice waits for the person's yes: `begin` goes on after it. */
  halted(): void;
}

export class Link {
  private socket: WebSocket | undefined;
  /** The page's own router, then the others, those of its site first. */
  private addresses: string[];
  private current = 0;
  private standing = false;
  private ended = true;
  private failures = 0;
  private retry: ReturnType<typeof setTimeout> | undefined;
  private silence: ReturnType<typeof setTimeout> | undefined;
  private renewal: ReturnType<typeof setTimeout> | undefined;
  private pingMs = 20_000;
  private nonce = 0;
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
    this.again(0);
  }

  end(): void {
    this.ended = true;
    clearTimeout(this.retry);
    this.drop();
  }

  get isUp(): boolean {
    return this.standing;
  }

  say(frame: ConnectRequestJson): boolean {
    if (!this.standing || !this.socket) return false;
    this.socket.send(JSON.stringify(frame));
    return true;
  }

  /** The network or the machine has come back: looks at once instead of waiting. */
  wake(): void {
    if (this.ended) return;
    if (this.standing) {
      this.ping();
      this.listenFor(ANSWER_MS);
    } else if (!this.socket) {
      this.failures = 0;
      this.again(0);
    }
  }

  private again(wait: number): void {
    clearTimeout(this.retry);
    this.retry = setTimeout(() => void this.dial(), wait);
  }

  private backOff(): number {
    const most = Math.min(LONGEST_WAIT_MS, 100 * 2 ** this.failures++);
    return most * (0.5 + Math.random() / 2);
  }

  private async dial(): Promise<void> {
    if (this.ended || this.socket) return;
    const got = await this.token(this.refusedToken);
    if (this.ended || this.socket) return;
    if (got === 'unreachable') return this.again(this.backOff());
    if (got === 'signed-out') return this.leave();
    if ('fault' in got) return this.leave(got.fault);

    const address = this.addresses[this.current] as string;
    const socket = new WebSocket(address, 'hansard.v1.json');
    this.socket = socket;
    this.listenFor(DIAL_MS);
    socket.onopen = () => socket.send(JSON.stringify({ hello: { token: got.token, agent: this.agent } }));
    socket.onmessage = ({ data }) => {
      if (this.socket !== socket) return;
      this.listenFor(this.standing ? this.pingMs * 2.5 : DIAL_MS);
      this.hear(JSON.parse(data as string) as ConnectResponseJson);
    };
    socket.onclose = () => this.socket === socket && this.lost(this.backOff());
  }

  private hear(frame: ConnectResponseJson): void {
    if (frame.welcome) {
      this.stand(frame.welcome);
    } else if (frame.reconnect) {
      const fault = faultOf(frame.reconnect.status);
      if (fault.reason === NOTICE) return this.on.halted();
      if (fault.code === PERMISSION_DENIED) return this.leave(fault);
      if (fault.code === UNAUTHENTICATED) {
        // A new token may do; if that is refused as well, somebody has to sign in.
        if (this.refusedToken) return this.leave(fault);
        this.refusedToken = true;
      }
      this.lost(milliseconds(frame.reconnect.after) || this.backOff());
    } else {
      this.on.frame(frame);
    }
  }

  private stand(welcome: WelcomeJson): void {
    this.standing = true;
    this.failures = 0;
    this.refusedToken = false;
    for (const address of welcome.alternates ?? []) {
      if (!this.addresses.includes(address)) this.addresses.push(address);
    }
    this.pingMs = milliseconds(welcome.pingInterval) || this.pingMs;
    this.listenFor(this.pingMs * 2.5);
    if (welcome.expires) {
      const left = Date.parse(welcome.expires) - clusterNow() - BEFORE_END_MS;
      this.renewal = setTimeout(() => this.renew(), Math.min(Math.max(left, 5000), LONGEST_TIMER_MS));
    }
    this.on.up(welcome);
  }

  private renew(): void {
    this.refusedToken = true;
    this.lost(0, false);
  }

  private ping(): void {
    this.say({ ping: { nonce: String(++this.nonce) } });
  }

  /** Ends the session unless something is heard in time; pings in between. */
  private listenFor(most: number): void {
    clearTimeout(this.silence);
    const until = Date.now() + most;
    const look = (): void => {
      if (Date.now() >= until) return this.lost(this.backOff());
      this.ping();
      this.silence = setTimeout(look, Math.min(this.pingMs, Math.max(0, until - Date.now())));
    };
    this.silence = setTimeout(look, Math.min(this.pingMs * 0.9, most));
  }

  /** Goes on at the same address, or elsewhere: at the next one, or, after a session away from home, at home again. */
  private lost(wait: number, elsewhere = true): void {
    const goesHome = this.standing && this.current > 0;
    this.drop();
    if (elsewhere) this.current = goesHome ? 0 : (this.current + 1) % this.addresses.length;
    if (!this.ended) this.again(wait);
  }

  private leave(fault?: Fault): void {
    this.ended = true;
    this.drop();
    this.on.signedOut(fault);
  }

  private drop(): void {
    clearTimeout(this.silence);
    clearTimeout(this.renewal);
    const { socket, standing } = this;
    this.socket = undefined;
    this.standing = false;
    if (socket) {
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close();
    }
    if (standing) this.on.down();
  }
}
