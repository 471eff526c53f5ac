const FRESH_MS = 60_000;

/** Wraps `read` so that its result is cached for a minute. Failures are not cached. */
export function cachedList<Item>(read: () => Promise<Item[]>): () => Promise<Item[]> {
  let known: Promise<Item[]> | undefined;
  let since = 0;
  return () => {
    if (!known || Date.now() - since > FRESH_MS) {
      since = Date.now();
      known = read();
      known.catch(() => {
        known = undefined;
      });
    }
    return known;
  };
}
