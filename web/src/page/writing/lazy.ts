// What goes beyond plain reading and writing. It is loaded after the sign-in, and no room waits for it.
import { effect, signal } from '@preact/signals';
import { link, me } from '../session.ts';
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./writing.ts');

/** Absent until it is loaded. A key or a paste can't wait for it, so this is no promise. */
export const writingExtras = signal<Awaited<ReturnType<typeof load>> | undefined>(undefined);

export const unacknowledgedCount = signal(0);
/** The number of scheduled messages that were refused when they were due. */
export const refusedCount = signal(0);

export const DraftsPage = lazy(async () => (await load()).DraftsPage);
export const RoomFiles = lazy(async () => (await load()).RoomFiles);
export const Unacknowledged = lazy(async () => (await load()).Unacknowledged, true);

effect(() => {
  // Without a network it is tried again when that is back.
  if (me.value && link.value !== 'connecting')
    load().then(
      loaded => (writingExtras.value = loaded),
      () => undefined,
    );
});
