// The tools beyond plain reading and writing. They load after sign-in, and rooms render without waiting for them.
import { effect, signal } from '@preact/signals';
import { link, me } from '../session.ts';
import { lazy } from '../ui/lazy.tsx';

const load = () => import('./writing.ts');

/** Undefined until loaded. It is not a promise, because key and paste handlers cannot wait. */
export const writingExtras = signal<Awaited<ReturnType<typeof load>> | undefined>(undefined);

export const unacknowledgedCount = signal(0);
/** The number of scheduled messages that were refused when they were due. */
export const refusedCount = signal(0);

export const DraftsPage = lazy(async () => (await load()).DraftsPage);
export const RoomFiles = lazy(async () => (await load()).RoomFiles);
export const Unacknowledged = lazy(async () => (await load()).Unacknowledged, true);

effect(() => {
  // If loading fails offline, it is retried after reconnecting.
  if (me.value && link.value !== 'connecting')
    load().then(
      loaded => (writingExtras.value = loaded),
      () => undefined,
    );
});
