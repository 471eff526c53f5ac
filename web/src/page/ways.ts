// The ways in which this company's people sign in.
import { faultOf, Refused } from '../session/fault.ts';

/** What `GET /v1/sign-in` says. */
export interface Ways {
  company?: string;
  demo?: { name: string }[];
  oidc?: { name: string } | null;
  password?: boolean;
  passkey?: boolean;
  ldap?: boolean;
  /** The routers' public name, if they have one: cookies and passkeys work there alone. */
  origin?: string | null;
}

export async function readWays(): Promise<Ways> {
  const answer = await fetch('/v1/sign-in');
  return answer.ok ? ((await answer.json()) as Ways) : {};
}

/** The same for who is about to sign in. At another name than the public one, such as an office's, the browser goes there. */
export async function readWaysAtPublicName(): Promise<Ways> {
  const ways = await readWays();
  if (ways.origin && new URL(ways.origin).origin !== location.origin) {
    location.replace(ways.origin + location.pathname + location.search + location.hash);
  }
  return ways;
}

/** A call without a session, for who is not let into one yet. */
export async function callAlone<Answer>(method: string, body: object): Promise<Answer> {
  const given = sessionStorage.getItem('hansard.token');
  const token = given ?? ((await (await post('/v1/session/token', {})).json()) as { token: string }).token;
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const answer = await fetch(`/v1/call/${method}`, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Refused(faultOf(await answer.json().catch(() => undefined)));
  return (await answer.json()) as Answer;
}

/** Sends something to the router that served the page; refusals are thrown. */
export async function post(path: string, body: object): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Refused(faultOf(await answer.json().catch(() => undefined)));
  return answer;
}
