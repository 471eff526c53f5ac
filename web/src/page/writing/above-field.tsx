// The notes above the composer: new replies, scheduled messages, the preview, a pending read confirmation request, and
// who sees a command.

import { BadgeCheck, CalendarClock, TriangleAlert, UserX, X } from 'lucide';
import type { VNode } from 'preact';
import { drafted, draftOf, externalChanges, putDraft } from '../drafts.ts';
import type { OpenRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { personOf, roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { addedCommandsOf } from './commands.tsx';
import { DraftNote } from './draft-notes.tsx';
import { type FieldProps, isFormatting, Preview } from './format.tsx';
import { HookCommandNote } from './hook-commands.tsx';
import { PeerQuiet } from './peer-quiet.tsx';
import { isRefused, scheduled, scheduling } from './scheduled.ts';
import { NewReplies } from './threads.tsx';
import { whenOf } from './times.ts';

export function AboveField({ open, draft, field }: FieldProps & { open: OpenRoom; draft: string }): VNode {
  const peer = roomOf(open.id).value?.peer;
  return (
    <>
      {!open.root && <NewReplies open={open} />}
      {peer && <PeerInactive peer={peer} />}
      {peer && hasLevel3.value && <PeerQuiet open={open} peer={peer} />}
      <ScheduledHere open={open} />
      {isFormatting.value && <Preview field={field} draft={draft} />}
      <ConfirmationNote draft={draft} />
      <DraftNote place={draft} />
      <HookCommandNote field={field} draft={draft} hooks={addedCommandsOf(open.id)} />
    </>
  );
}

/** The other user has left the company, or is the locked account of an imported author. */
function PeerInactive({ peer }: { peer: string }): VNode | null {
  const person = personOf(peer).value;
  if (!person?.inactive) return null;
  return (
    <p class="field-note" role="note">
      <Icon of={UserX} size={16} />
      <span>{t('peer-inactive', { name: nameOf(person) })}</span>
    </p>
  );
}

function ScheduledHere({ open: { id, root } }: { open: OpenRoom }): VNode | null {
  const isHere = (room?: string, threadSeq?: string): boolean => room === id && (!root || Number(threadSeq) === root);
  const here = (scheduled.value.items ?? []).filter(({ room, event }) => isHere(room, event?.threadSeq));
  const isUnsent = scheduling.value.some(
    ({ room, body, refused }) => body.sendAt && !refused && isHere(room, body.threadSeq),
  );
  if (!here.length && !isUnsent) return null;
  const refused = here.filter(isRefused).length;
  const waiting = here.filter(({ refusal }) => !refusal);
  const text = (): string => {
    if (refused) return t('later-refused-here', { messages: refused });
    if (isUnsent) return t('later-unsent');
    return waiting[0]
      ? t('later-here', { messages: waiting.length, when: whenOf(waiting[0].sendAt) })
      : t('later-held');
  };
  return (
    <p class={refused ? 'field-note fault' : 'field-note'} role="status">
      <Icon of={refused ? TriangleAlert : CalendarClock} size={16} />
      <span>
        {text()} <a href="/drafts">{t('later-show')}</a>
      </span>
    </p>
  );
}

function ConfirmationNote({ draft }: { draft: string }): VNode | null {
  externalChanges.value;
  const due = drafted.value.has(draft) && draftOf(draft).acknowledgeBy;
  if (!due) return null;
  return (
    <p class="field-note" role="status">
      <Icon of={BadgeCheck} size={16} />
      <span>{t('ack-will-ask', { when: whenOf(due) })}</span>
      <button
        type="button"
        class="icon-button"
        aria-label={t('ack-drop')}
        title={t('ack-drop')}
        onClick={() => putDraft(draft, { ...draftOf(draft), acknowledgeBy: undefined })}
      >
        <Icon of={X} size={14} />
      </button>
    </p>
  );
}
