// HTTP calls for the service worker, which has no WebSocket session.

export interface Router {
  now: number;
  call<Result>(method: string, body: object): Promise<Result>;
}

/** Browsers allow little time to handle a push. After this timeout, a generic notification is shown instead. */
const ROUTER_TIMEOUT_MS = 8000;

/** Authenticates with the browser's cookie. */
export async function connect(): Promise<Router> {
  const signal = AbortSignal.timeout(ROUTER_TIMEOUT_MS);
  const post = async (path: string, init?: RequestInit): Promise<Response> => {
    const response = await fetch(`/v1/${path}`, { method: 'POST', signal, ...init });
    if (!response.ok) throw new Error(`${path}: ${response.status}`);
    return response;
  };
  const response = await post('session/token');
  const headers = { authorization: `Bearer ${((await response.json()) as { token: string }).token}` };
  return {
    // Add a margin, because the `Date` header is rounded down and may be a second old.
    now: (Date.parse(response.headers.get('date') ?? '') || Date.now()) + 2000,
    call: async (method, body) => (await post(`call/${method}`, { headers, body: JSON.stringify(body) })).json(),
  };
}
