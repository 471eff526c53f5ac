// Links from a room to the replies in its threads.

import { CornerDownRight, MessageSquareReply, X } from 'lucide';
import type { VNode } from 'preact';
import { plainText } from '../../model/text.ts';
import type { Entry } from '../../model/timeline.ts';
import { type EventJson, isDm } from '../../shared/messages.ts';
import { drafted, draftOf, externalChanges, putDraft } from '../drafts.ts';
import { panel } from '../panel/open.ts';
import { mayPostIn, showThread } from '../room/actions.ts';
import { type OpenRoom, openedRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { level, me, roomOf } from '../session.ts';
import { authorOf, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { useMessage } from './reading.ts';

const MAX_PREVIEW_LENGTH = 120;
const MAX_THREADS = 2;
const ALSO_IN_ROOM_LEVEL = 4;

interface ThreadProps {
  room: string;
  threadSeq: string;
}

/** Returns a message from the room's loaded history, which is all that there is while offline. */
function loadedMessage(room: string, seq: string): EventJson | undefined {
  const entry = openedRoom(room)?.find(Number(seq));
  return entry?.text ? { ...entry.event, text: entry.text } : undefined;
}

/** The start of a thread's root message, which may be far up in the history. */
function FirstWords({ room, threadSeq, prefix, unknown }: ThreadProps & { prefix?: string; unknown?: string }): VNode {
  const current = useMessage(room, threadSeq);
  const first = current === undefined ? loadedMessage(room, threadSeq) : current;
  if (!first) return <span>{unknown ?? t('in-thread')}</span>;
  return (
    <span>
      {prefix} <PersonName id={authorOf(first.sender)} />: {plainText(first.text ?? '').slice(0, MAX_PREVIEW_LENGTH)}
    </span>
  );
}

/** The link to the thread, above a reply that is shown in the room. */
export function ThreadLink(thread: ThreadProps): VNode {
  return (
    <button
      type="button"
      class="answers"
      tabIndex={-1}
      onClick={() => (panel.value = { kind: 'thread', seq: Number(thread.threadSeq) })}
    >
      <Icon of={CornerDownRight} size={14} />
      <FirstWords {...thread} />
    </button>
  );
}

/** The thread's root message, shown with a reply in the inbox. */
export function InReplyTo(thread: ThreadProps): VNode {
  return (
    <p class="in-reply-to">
      <FirstWords {...thread} prefix={t('in-reply-to')} />
    </p>
  );
}

export function AlsoToRoom({ open: { id, writingPlace: place } }: { open: OpenRoom }): VNode | null {
  const room = roomOf(id).value;
  if (!room || !mayPostIn(id) || level.value < ALSO_IN_ROOM_LEVEL) return null;
  externalChanges.value;
  return (
    <label class="also-to-room">
      <input
        type="checkbox"
        checked={drafted.value.has(place) && Boolean(draftOf(place).alsoToRoom)}
        onChange={({ currentTarget }) => putDraft(place, { ...draftOf(place), alsoToRoom: currentTarget.checked })}
      />
      {t(isDm(room) ? 'also-to-talk' : 'also-to-room')}
    </label>
  );
}

/** The note in a thread, above a reply that is also shown in the room. */
export function AlsoInRoom({ room }: { room: string }): VNode {
  const known = roomOf(room).value;
  return <p class="answers">{t(known && isDm(known) ? 'also-in-talk' : 'also-in-room')}</p>;
}

const isOpenInPanel = (root: number): boolean => panel.value?.kind === 'thread' && panel.value.seq === root;

export function NewReplyCount({ entry }: { entry: Entry }): VNode | null {
  const replies = openedRoom(entry.event.room)?.newReplies.value.get(entry.seq)?.length;
  return replies && !isOpenInPanel(entry.seq) ? <span class="new-replies">{t('replies-new', { replies })}</span> : null;
}

/** Lists followed threads with new replies, because their root messages may be scrolled out of view. */
export function NewReplies({ open }: { open: OpenRoom }): VNode {
  const threads = [...open.newReplies.value].filter(([root, replies]) => {
    if (isOpenInPanel(root)) return false;
    if (hasLevel3.value) return replies.some(({ seq }) => roomOf(open.id).value?.replies?.includes(seq));
    const first = open.find(root);
    return first?.event.sender === me.value || first?.thread?.people.includes(me.value);
  });
  return (
    <div role="status">
      {threads.slice(-MAX_THREADS).map(([root, replies]) => {
        const last = replies.at(-1) as Entry;
        return (
          <p key={root} class="field-note">
            <button type="button" class="answers" onClick={() => showThread(last)}>
              <Icon of={MessageSquareReply} size={16} />
              <strong>{t('thread-news', { replies: replies.length })}</strong>
              <FirstWords room={open.id} threadSeq={String(root)} unknown={t('thread-unknown')} />
            </button>
            <button
              type="button"
              class="icon-button"
              aria-label={t('thread-dismiss')}
              title={t('thread-dismiss')}
              onClick={() => open.markThreadSeen(root, last.seq)}
            >
              <Icon of={X} size={14} />
            </button>
          </p>
        );
      })}
    </div>
  );
}
