// The tools beyond plain reading and writing. They load after sign-in, and rooms render without waiting for them.
import { effect, signal } from '@preact/signals';
import { type FunctionComponent, h } from 'preact';
import { link, me } from '../session.ts';
import { lazy } from '../ui/lazy.tsx';

type Extras = typeof import('./writing.ts');

export const loadExtras = async (): Promise<Extras> => (writingExtras.value = await import('./writing.ts'));

/** Undefined until loaded. It is not a promise, because key and paste handlers cannot wait. */
export const writingExtras = signal<Extras | undefined>(undefined);

export const unacknowledgedCount = signal(0);
/** The number of scheduled messages that were refused when they were due. */
export const refusedCount = signal(0);

export const DraftsPage = lazy(async () => (await loadExtras()).DraftsPage);
export const RoomFiles = lazy(async () => (await loadExtras()).RoomFiles);
export const Unacknowledged = lazy(async () => (await loadExtras()).Unacknowledged, true);

export const EmojiPicker = tool(extras => extras.EmojiPicker);
export const MessageMenu = tool(extras => extras.MessageMenu);
export const PaletteDialog = tool(extras => extras.PaletteDialog);
export const RemoveDialog = tool(extras => extras.RemoveDialog);

/** Not a `tool`, which would report a failure to load once for every message. */
export const ImportMark: FunctionComponent<Parameters<Extras['ImportMark']>[0]> = props =>
  writingExtras.value && h(writingExtras.value.ImportMark, props);

/** Like `lazy`, but renders without delay once the tools have loaded, so that the user's next keys are not lost. */
function tool<Props extends object>(pick: (extras: Extras) => FunctionComponent<Props>): FunctionComponent<Props> {
  const Pending = lazy(async () => pick(await loadExtras()), true);
  return props => h(writingExtras.value ? pick(writingExtras.value) : Pending, props);
}

effect(() => {
  // If loading fails offline, it is retried after reconnecting.
  if (me.value && link.value !== 'connecting') loadExtras().catch(() => undefined);
});
