// The slash commands that a room's owners have added. They are sent as ordinary messages, which a webhook receives.
import { signal } from '@preact/signals';
import { Webhook } from 'lucide';
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { HookJson, ListHooksResponseJson } from '../../gen/hansard/v1/hook_pb.ts';
import { mayHaveHooks } from '../../model/hooks.ts';
import { drafted, draftOf, externalChanges } from '../drafts.ts';
import { callOnce, level, link, roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { type FieldProps, useField } from './format.tsx';

/** While the user types a command, a list that is older than this is reloaded. */
const FRESH_MS = 10_000;
/** Enter waits at most this long for the list. */
const TIMEOUT_MS = 2000;

const commands = signal<ReadonlyMap<string, HookJson[]>>(new Map());
const requestedAt = new Map<string, number>();

/** Returns the room's commands as last loaded. */
export const hookCommandsOf = (room: string): HookJson[] => commands.value.get(room) ?? [];

/** Reloads the room's commands, and returns whether they changed. If that fails, the known commands are kept. */
export async function loadHookCommands(room: string): Promise<boolean> {
  if (!mayHaveHooks(roomOf(room).peek(), level.peek()) || link.peek() !== 'up') return false;
  requestedAt.set(room, Date.now());
  const response = await Promise.race([
    callOnce<ListHooksResponseJson>('HookService/ListHooks', { room }).catch(() => undefined),
    new Promise<undefined>(resolve => setTimeout(resolve, TIMEOUT_MS)),
  ]);
  const found = response && (response.hooks ?? []).filter(({ command }) => command);
  const idsOf = (hooks: HookJson[]): string => hooks.map(({ id }) => id).join();
  if (!found || idsOf(found) === idsOf(hookCommandsOf(room))) return false;
  commands.value = new Map(commands.peek()).set(room, found);
  return true;
}

/** Loads the commands when the user starts to type one, and calls `onChange` if they changed. */
export function loadWhileTyping(room: string, typed: string, onChange: () => void): void {
  if (typed.startsWith('/') && Date.now() - (requestedAt.get(room) ?? 0) > FRESH_MS)
    void loadHookCommands(room).then(isChanged => isChanged && onChange());
}

interface NoteProps extends FieldProps {
  draft: string;
  /** The commands that would be sent as messages. */
  hooks: HookJson[];
}

/** Says who sees a command while the user types its arguments. Built-in commands are private, but these are not. */
export function HookCommandNote({ draft, hooks, ...props }: NoteProps): VNode | null {
  const field = useField(props);
  const [, redraw] = useState<Event>();
  useLayoutEffect(() => {
    if (!hooks.length) return;
    field?.addEventListener('input', redraw);
    return () => field?.removeEventListener('input', redraw);
  }, [field, hooks.length]);
  externalChanges.value;
  const { text, edits } = draftOf(draft);
  const word = drafted.value.has(draft) && !edits && /^\/(\S+)/.exec(text)?.[1]?.toLowerCase();
  const hook = hooks.find(({ command }) => command === word);
  if (!hook) return null;
  return (
    <p class="field-note" role="status">
      <Icon of={Webhook} size={16} />
      <span>{t('command-hook-note', { host: hook.host ?? '' })}</span>
    </p>
  );
}
