// The page with the threads that the user follows, from all rooms.
import './threads.css';
import { BellOff, CheckCheck } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { FollowedThreadJson } from '../../gen/hansard/v1/message_pb.ts';
import { originalTime } from '../../model/imported.ts';
import { plainText } from '../../model/text.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { EventJson } from '../../shared/messages.ts';
import { showError } from '../room/actions.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { navigate, queryParams } from '../route.ts';
import { request, roomOf, rooms } from '../session.ts';
import { IconButton } from '../sidebar/links.tsx';
import { Avatar, authorOf, PersonName } from '../ui/avatar.tsx';
import { withEmoji } from '../ui/custom-emoji.tsx';
import { Icon } from '../ui/icon.tsx';
import { focusNext } from '../ui/keys.ts';
import { Page } from '../ui/page.tsx';
import { Empty, Failed, Loading } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { loadTranslations, t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';
import { keyOf, reloadThreads, unreadIn, useFollowed } from './followed.ts';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

/** More characters than fit in a message's two lines here. */
const MAX_PREVIEW_LENGTH = 300;

export function Threads(): VNode {
  const onlyUnread = queryParams().has('unread');
  const [steps, setSteps] = useState(1);
  const { threads, hasMore, isIncomplete, fault } = useFollowed(steps, onlyUnread);
  // The rooms' counts also cover threads that are not listed yet.
  const unreadRooms = rooms.value
    .flatMap(({ id }) => roomOf(id).value ?? [])
    .filter(
      ({ id, replies, asOf }) =>
        !asOf && (replies?.length || threads?.some(thread => thread.room === id && unreadIn(thread))),
    );
  const markAllRead = async (): Promise<void> => {
    for (const { id, head } of unreadRooms)
      await request('MessageService/MarkRepliesRead', { room: id, seq: String(head) });
  };
  return (
    <Page title={t('threads')}>
      <div class="followed-tools">
        <button
          type="button"
          class="chip"
          aria-pressed={onlyUnread}
          onClick={() => navigate(onlyUnread ? '/threads' : '/threads?unread', true)}
        >
          {t('followed-only-unread')}
        </button>
        <button
          type="button"
          class="link"
          aria-disabled={!unreadRooms.length}
          onClick={() => void markAllRead().catch(showError)}
        >
          <Icon of={CheckCheck} size={16} /> {t('followed-mark-read')}
        </button>
      </div>
      {isIncomplete && <p class="quiet">{t('followed-incomplete')}</p>}
      {fault ? (
        <Failed text={fault} retry={reloadThreads} />
      ) : !threads ? (
        <Loading />
      ) : threads.length || hasMore ? (
        <ul class="followed" onKeyDown={event => event.altKey || focusNext(event, event.currentTarget, 'a')}>
          {threads.map(thread => (
            <Thread key={keyOf(thread)} followed={thread} />
          ))}
        </ul>
      ) : (
        <Empty title={t(onlyUnread ? 'followed-none-unread' : 'followed-none')} text={t('followed-none-text')} />
      )}
      {hasMore && (
        <button type="button" class="button" onClick={() => setSteps(steps + 1)}>
          {t('older')}
        </button>
      )}
    </Page>
  );
}

function Thread({ followed }: { followed: FollowedThreadJson }): VNode | null {
  const { room: id = '', thread, root, last } = followed;
  const room = roomOf(id).value;
  if (!room) return null;
  const unread = unreadIn(followed);
  const unfollow = (): void => {
    const stop = { room: id, rootSeq: thread?.seq, stop: true };
    request('MessageService/FollowThread', stop).then(() => showToast(t('followed-stopped')), showError);
  };
  return (
    <li class={unread ? 'new' : undefined}>
      <a href={last ? `/rooms/${id}/${last.seq}` : `/rooms/${id}/${thread?.seq}?thread`}>
        <h2>
          <RoomIcon room={room} size={14} /> <span class="name">{titleOf(room)}</span>
        </h2>
        {root ? <Message event={root} /> : <p class="deleted">{t('followed-no-root')}</p>}
        <div class="followed-replies">
          <small>
            {last ? t('replies', { replies: Number(thread?.replies ?? 0) }) : t('followed-no-replies')}{' '}
            {unread > 0 && <span class="badge">{t('followed-new', { unread })}</span>}
          </small>
          {last && <Message event={last} />}
        </div>
      </a>
      <IconButton label={t('followed-stop')} icon={BellOff} onClick={unfollow} />
    </li>
  );
}

function Message({ event }: { event: EventJson }): VNode {
  const { text = '' } = event;
  const sender = authorOf(event.sender);
  const time = originalTime(event);
  return (
    <div class="followed-message">
      <Avatar id={sender} size="s" />
      <div>
        <strong>
          <PersonName id={sender} />
        </strong>{' '}
        <time dateTime={time}>{dayAndTimeOf(Date.parse(time))}</time> {event.imported && <ImportMark event={event} />}
        {text ? (
          <p dir="auto">{withEmoji(plainText(text).slice(0, MAX_PREVIEW_LENGTH))}</p>
        ) : (
          <p class="deleted">{t('deleted')}</p>
        )}
      </div>
    </div>
  );
}
