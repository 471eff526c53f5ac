// The company's sign-in methods, and HTTP requests that need no session.
import { signal } from '@preact/signals';
import { faultOf, Refused } from '../session/fault.ts';

/** The response of `GET /v1/sign-in`. */
export interface SignInMethods {
  company?: string;
  /** Whether `/v1/logo` has the company's logo. */
  logo?: boolean;
  demo?: { name: string }[];
  oidc?: { name: string } | null;
  password?: boolean;
  passkey?: boolean;
  ldap?: boolean;
  /** The routers' public origin, if configured. Cookies and passkeys work only there. */
  origin?: string | null;
}

type Branding = Pick<SignInMethods, 'company' | 'logo'>;

const KEY = 'hansard.company';

/** The company's name and logo. They are remembered, so that the sidebar does not shift when they have loaded. */
export const branding = signal<Branding>({});
try {
  branding.value = JSON.parse(localStorage.getItem(KEY) ?? '{}') as Branding;
} catch {
  // They are shown once they have loaded.
}

export async function readSignInMethods(): Promise<SignInMethods> {
  const response = await fetch('/v1/sign-in');
  if (!response.ok) return {};
  const methods = (await response.json()) as SignInMethods;
  branding.value = methods;
  try {
    localStorage.setItem(KEY, JSON.stringify(methods, ['company', 'logo']));
  } catch {
    // If the disk is full, they are loaded on every visit.
  }
  return methods;
}

/** Like `readSignInMethods`, but redirects to the public origin from any other origin, such as an office's. */
export async function readMethodsAtPublicOrigin(): Promise<SignInMethods> {
  const methods = await readSignInMethods();
  if (methods.origin && new URL(methods.origin).origin !== location.origin) {
    location.replace(methods.origin + location.pathname + location.search + location.hash);
  }
  return methods;
}

/** Calls a method over HTTP, for a user who may not open a session yet. */
export async function callWithoutSession<Result>(method: string, body: object): Promise<Result> {
  const given = sessionStorage.getItem('hansard.token');
  const token = given ?? ((await (await post('/v1/session/token', {})).json()) as { token: string }).token;
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const response = await fetch(`/v1/call/${method}`, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Refused(faultOf(await response.json().catch(() => undefined)));
  return (await response.json()) as Result;
}

/** Posts JSON to the router that served the page. Throws `Refused` on an error status. */
export async function post(path: string, body: object, more: object = {}): Promise<Response> {
  const headers = { 'content-type': 'application/json', ...more };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Refused(faultOf(await response.json().catch(() => undefined)));
  return response;
}

export const hasPasskeys = 'PublicKeyCredential' in window && 'parseCreationOptionsFromJSON' in PublicKeyCredential;
