// HTTP calls for the service worker, which has no WebSocket session.

export interface Router {
  now: number;
  call<Answer>(method: string, body: object): Promise<Answer>;
}

/** Browsers allow little time to handle a push. After this timeout, a generic notification is shown instead. */
const ROUTER_PATIENCE_MS = 8000;

/** Authenticates with the browser's cookie. */
export async function connect(): Promise<Router> {
  const signal = AbortSignal.timeout(ROUTER_PATIENCE_MS);
  const post = async (path: string, more?: RequestInit): Promise<Response> => {
    const answer = await fetch(`/v1/${path}`, { method: 'POST', signal, ...more });
    if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
    return answer;
  };
  const answer = await post('session/token');
  const headers = { authorization: `Bearer ${((await answer.json()) as { token: string }).token}` };
  return {
    // The `Date` header is rounded down, and may be a second old.
    now: (Date.parse(answer.headers.get('date') ?? '') || Date.now()) + 2000,
    call: async (method, body) => (await post(`call/${method}`, { headers, body: JSON.stringify(body) })).json(),
  };
}
