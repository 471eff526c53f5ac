// The session token. It is obtained with the browser's cookie from the router that served the page, and kept in memory.
import type { StatusJson } from '../gen/google/rpc/status_pb.ts';
import { clusterNow, ensureClockSynced, syncClock } from '../shared/clock.ts';
import { faultOf } from './fault.ts';
import type { Token } from './link.ts';

const REFRESH_MARGIN_MS = 90_000;

export class TokenSource {
  private current: { token: string; expiresAt: number } | undefined;
  /** A token that the user pasted, for clusters without another way to sign in. */
  private pasted: string | undefined;

  /** Sets the pasted token, ignoring an empty one. Returns whether it changed. */
  setPasted(token: string | undefined): boolean {
    if (!token || token === this.pasted) return false;
    this.pasted = token;
    return true;
  }

  /** Discards the tokens after a new sign-in, so that the next token comes from the new cookie. */
  forget(): void {
    this.current = this.pasted = undefined;
  }

  async get(fresh: boolean): Promise<Token> {
    if (this.pasted) {
      await ensureClockSynced();
      return fresh ? 'signed-out' : { token: this.pasted };
    }
    if (!fresh && this.current && this.current.expiresAt - REFRESH_MARGIN_MS > clusterNow()) return this.current;
    let response: Response;
    try {
      response = await fetch('/v1/session/token', { method: 'POST', signal: AbortSignal.timeout(8000) });
    } catch {
      // The current token may still work at another router.
      return !fresh && this.current ? this.current : 'unreachable';
    }
    syncClock(response);
    if (response.status === 403) {
      // For example, an external user at a router that serves only employees.
      const fault = faultOf((await response.json().catch(() => undefined)) as StatusJson | undefined);
      if (fault.reason) return { fault };
    }
    if (response.status === 401 || response.status === 403 || response.status === 404) return 'signed-out';
    if (!response.ok) return 'unreachable';
    const { token, expires } = (await response.json()) as { token: string; expires: string };
    this.current = { token, expiresAt: Date.parse(expires) };
    return this.current;
  }

  async end(): Promise<void> {
    this.current = undefined;
    if (this.pasted) {
      this.pasted = undefined;
      return;
    }
    try {
      await fetch('/v1/session/end', { method: 'POST', signal: AbortSignal.timeout(8000) });
    } catch {
      // Without a network, the cookie stays valid until it expires.
    }
  }
}
