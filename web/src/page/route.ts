// Routing by URL (/rooms/ID, /rooms/ID/SEQ, /search?text=…), so that every view has a link and Back and Forward work.
import { signal } from '@preact/signals';

const currentUrl = (): string => location.pathname + location.search;
const current = signal(currentUrl());
/** The current history entry belongs to an overlay that has been closed, so Back would seem to do nothing. */
let isLeftOver = false;
/** The close functions of the open overlays, topmost last. They share one history entry. */
let overlays: (() => void)[] = [];
addEventListener('popstate', () => {
  if (isLeftOver) history.back();
  isLeftOver = false;
  overlays.pop()?.();
  if (overlays.length) history.pushState({ covers: true }, '');
  current.value = currentUrl();
});

/** Makes Back close an overlay, as users expect on a phone. Returns a function to call once the overlay has closed. */
export function closeOnBack(close: () => void): () => void {
  if (!history.state?.covers) history.pushState({ covers: true }, '');
  isLeftOver = false;
  overlays.push(close);
  return () => {
    overlays = overlays.filter(other => other !== close);
    isLeftOver = !overlays.length && Boolean(history.state?.covers);
  };
}

/** Returns the segments of the URL's path: `['rooms', 'ID']`. */
export function route(): string[] {
  return (current.value.split('?')[0] as string).split('/').filter(Boolean);
}

export function queryParams(): URLSearchParams {
  return new URLSearchParams(current.value.split('?')[1]);
}

/** Incremented when the user follows a link to the current URL, since they may have scrolled away from its target. */
export const revisits = signal(0);

export function navigate(path: string, replace = false): void {
  if (path === currentUrl()) {
    revisits.value++;
    return;
  }
  history[replace || history.state?.covers ? 'replaceState' : 'pushState'](null, '', path);
  isLeftOver = false;
  current.value = path;
}

/** Handles clicks on internal links without reloading the page. */
export function followLinks(event: MouseEvent): void {
  const link = (event.target as Element).closest('a');
  const isPlain = event.button === 0 && !(event.metaKey || event.ctrlKey || event.shiftKey || event.altKey);
  if (!link || !isPlain || link.target || link.origin !== location.origin || event.defaultPrevented) return;
  if (link.pathname.startsWith('/v1/') || link.hash) return;
  event.preventDefault();
  navigate(link.pathname + link.search);
}
