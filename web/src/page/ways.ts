// The company's sign-in methods, and HTTP requests that need no session.
import { faultOf, Refused } from '../session/fault.ts';

/** The response of `GET /v1/sign-in`. */
export interface Ways {
  company?: string;
  demo?: { name: string }[];
  oidc?: { name: string } | null;
  password?: boolean;
  passkey?: boolean;
  ldap?: boolean;
  /** The routers' public origin, if configured. Cookies and passkeys work only there. */
  origin?: string | null;
}

export async function readWays(): Promise<Ways> {
  const answer = await fetch('/v1/sign-in');
  return answer.ok ? ((await answer.json()) as Ways) : {};
}

/** Like `readSignInMethods`, but redirects to the public origin from any other origin, such as an office's. */
export async function readWaysAtPublicName(): Promise<Ways> {
  const ways = await readWays();
  if (ways.origin && new URL(ways.origin).origin !== location.origin) {
    location.replace(ways.origin + location.pathname + location.search + location.hash);
  }
  return ways;
}

/** Calls a method over HTTP, for a user who may not open a session yet. */
export async function callAlone<Answer>(method: string, body: object): Promise<Answer> {
  const given = sessionStorage.getItem('hansard.token');
  const token = given ?? ((await (await post('/v1/session/token', {})).json()) as { token: string }).token;
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const answer = await fetch(`/v1/call/${method}`, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Refused(faultOf(await answer.json().catch(() => undefined)));
  return (await answer.json()) as Answer;
}

/** Posts JSON to the router that served the page. Throws `Refused` on an error status. */
export async function post(path: string, body: object): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Refused(faultOf(await answer.json().catch(() => undefined)));
  return answer;
}
