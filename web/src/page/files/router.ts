// Chooses the router for file transfers, so that they fail over together with the session.
import { httpAccess } from '../session.ts';

/**
 * Makes a request at the session's router. `request` must fail only if there is no response. It is then repeated at the
 * page's own router, because a router of an earlier release refuses requests from other origins.
 */
export async function atRouter<T>(path: string, request: (url: string, token: string) => Promise<T>): Promise<T> {
  const [token, alternate] = await httpAccess();
  if (!alternate) return request(path, token);
  return request(new URL(path, alternate.replace(/^ws/, 'http')).href, token).catch(() => request(path, token));
}

/** Whether the browser can request a file by itself. That needs a session cookie, which only its own router gets. */
export const canUseCookie = async (): Promise<boolean> =>
  !sessionStorage.getItem('hansard.token') && !(await httpAccess())[1];
