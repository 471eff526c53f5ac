// Estimates the cluster's time. The local clock may be wrong, often because it was adjusted to offset a wrong time
// zone.

/** How far the local clock is ahead of the cluster's, in milliseconds. */
let ahead: number | undefined;

/** Updates the clock offset from the `Date` header of a router's response. */
export function syncClock({ headers }: Response): void {
  const time = Date.parse(headers.get('date') ?? '');
  if (time) ahead = Date.now() - time;
}

export const clusterNow = (): number => Date.now() - (ahead ?? 0);

/** Fetches the time from a router, unless the offset is already known. */
export async function ensureClockSynced(): Promise<void> {
  if (ahead !== undefined) return;
  const response = fetch('/icon.svg', { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(4000) });
  await response.then(syncClock, () => undefined);
}
