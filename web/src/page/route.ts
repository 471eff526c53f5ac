// The page's address: /rooms/ID, /rooms/ID/SEQ, /search?text=…, so that everything can be linked to and the browser's buttons work.
import { signal } from '@preact/signals';

const here = (): string => location.pathname + location.search;
const current = signal(here());
/** The current entry of the history was made for a cover that has been closed since, so Back would seem to do nothing. */
let isLeftOver = false;
/** What closes each cover, the uppermost last. They share one entry of the history. */
let covers: (() => void)[] = [];
addEventListener('popstate', () => {
  if (isLeftOver) history.back();
  isLeftOver = false;
  covers.pop()?.();
  if (covers.length) history.pushState({ covers: true }, '');
  current.value = here();
});

/** Has Back close something that covers the page, as people expect on a phone. Returns what to call once it is closed. */
export function closeOnBack(close: () => void): () => void {
  if (!history.state?.covers) history.pushState({ covers: true }, '');
  isLeftOver = false;
  covers.push(close);
  return () => {
    covers = covers.filter(other => other !== close);
    isLeftOver = !covers.length && Boolean(history.state?.covers);
  };
}

/** The parts of the address after the slash: `['rooms', 'ID']`. */
export function route(): string[] {
  return (current.value.split('?')[0] as string).split('/').filter(Boolean);
}

/** What the address says after its question mark. */
export function asked(): URLSearchParams {
  return new URLSearchParams(current.value.split('?')[1]);
}

/** Ascends when somebody follows a link to where they are: they may have scrolled away from it since. */
export const revisits = signal(0);

export function go(path: string, instead = false): void {
  if (path === here()) {
    revisits.value++;
    return;
  }
  history[instead || history.state?.covers ? 'replaceState' : 'pushState'](null, '', path);
  isLeftOver = false;
  current.value = path;
}

/** Follows links within the page without loading it anew. */
export function followLinks(event: MouseEvent): void {
  const link = (event.target as Element).closest('a');
  const isPlain = event.button === 0 && !(event.metaKey || event.ctrlKey || event.shiftKey || event.altKey);
  if (!link || !isPlain || link.target || link.origin !== location.origin || event.defaultPrevented) return;
  if (link.pathname.startsWith('/v1/') || link.hash) return;
  event.preventDefault();
  go(link.pathname + link.search);
}
