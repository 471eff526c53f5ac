// The summary below a thread's root message: the number of replies, and how many are new.
import type { VNode } from 'preact';
import { dayAndTimeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import { Avatar, authorOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { showThread } from './actions.ts';

export function Replies({ entry }: { entry: Entry }): VNode | null {
  const { thread } = entry;
  if (!thread?.replies) return null;
  const extras = writingExtras.value;
  return (
    <button type="button" class="replies" tabIndex={-1} onClick={() => showThread(entry)}>
      {[...new Set(thread.people.map(authorOf))].slice(0, 3).map(person => (
        <Avatar key={person} id={person} size="s" />
      ))}
      <strong>{t('replies', { replies: thread.replies })}</strong>
      {extras && <extras.NewReplyCount entry={entry} />}
      <span>{dayAndTimeOf(thread.lastTime)}</span>
    </button>
  );
}
