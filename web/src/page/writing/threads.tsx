// What leads from a room to replies, which stand in their threads.

import { CornerDownRight, MessageSquareReply, X } from 'lucide';
import type { VNode } from 'preact';
import { plainText } from '../../model/text.ts';
import type { Entry } from '../../model/timeline.ts';
import { panel } from '../panel/open.ts';
import { showThread } from '../room/actions.ts';
import { type OpenRoom, openedRoom } from '../room/open-room.ts';
import { me, roomOf } from '../session.ts';
import { PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { useMessage } from './reading.ts';

const LONGEST = 120;
const MOST_THREADS = 2;

/** The message that began a thread, which may stand far above. */
function FirstWords({
  of: {
    event: { room = '', threadSeq = '' },
  },
}: {
  of: Entry;
}): VNode {
  const first = useMessage(room, threadSeq);
  if (!first) return <span>{t('in-thread')}</span>;
  return (
    <span>
      <PersonName id={first.sender ?? ''} />: {plainText(first.text ?? '').slice(0, LONGEST)}
    </span>
  );
}

/** Above a reply that stands in the room. */
export function Answers({ entry }: { entry: Entry }): VNode {
  return (
    <button type="button" class="answers" tabIndex={-1} onClick={() => showThread(entry)}>
      <Icon of={CornerDownRight} size={14} />
      <FirstWords of={entry} />
    </button>
  );
}

const isBeside = (root: number): boolean => panel.value?.kind === 'thread' && panel.value.seq === root;

export function NewReplyCount({ entry }: { entry: Entry }): VNode | null {
  const replies = openedRoom(entry.event.room)?.newReplies.value.get(entry.seq)?.length;
  return replies && !isBeside(entry.seq) ? <span class="new-replies">{t('replies-new', { replies })}</span> : null;
}

/** Threads with new replies that the reader takes part in. Their first message may stand too far up to show that. */
export function NewReplies({ open }: { open: OpenRoom }): VNode {
  const threads = [...open.newReplies.value].filter(([root, replies]) => {
    const first = open.find(root);
    const isOwn = first?.event.sender === me.value || first?.thread?.people.includes(me.value);
    return !isBeside(root) && (isOwn || replies.some(({ seq }) => roomOf(open.id).value?.replies?.includes(seq)));
  });
  return (
    <div role="status">
      {threads.slice(-MOST_THREADS).map(([root, replies]) => {
        const last = replies.at(-1) as Entry;
        return (
          <p key={root} class="field-note">
            <button type="button" class="answers" onClick={() => showThread(last)}>
              <Icon of={MessageSquareReply} size={16} />
              <strong>{t('thread-news', { replies: replies.length })}</strong>
              <FirstWords of={last} />
            </button>
            <button
              type="button"
              class="icon-button"
              aria-label={t('thread-dismiss')}
              title={t('thread-dismiss')}
              onClick={() => open.sawThread(root, last.seq)}
            >
              <Icon of={X} size={14} />
            </button>
          </p>
        );
      })}
    </div>
  );
}
