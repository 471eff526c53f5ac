// The sidebar's rows for pages and rooms, with their unread counts.
import { useComputed } from '@preact/signals';
import { AtSign, BellOff, Bookmark, BookUser, MessagesSquare, Pencil } from 'lucide';
import type { VNode } from 'preact';
import { isHighlighted, isMuted, needsAttention, unreadCount } from '../../model/sidebar.ts';
import { HELD } from '../../session/fault.ts';
import { drafted, editKey } from '../drafts.ts';
import { organise } from '../organise/open.ts';
import { StatusEmoji } from '../people.tsx';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { route } from '../route.ts';
import { due } from '../saved.ts';
import { hasLevel2, hasLevel3 } from '../server.ts';
import { roomOf, sumOverRooms, unreadInInbox, unsent } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { focusNext } from '../ui/keys.ts';
import { memo } from '../ui/memo.ts';
import { t } from '../words.ts';
import { refusedCount, unacknowledgedCount } from '../writing/lazy.ts';

const MAX_SHOWN = 99;
export const DRAGGED_ROOM = 'application/x-hansard-room';

export function IconButton({
  label,
  icon,
  onClick,
}: {
  label: string;
  icon: typeof AtSign;
  onClick: () => void;
}): VNode {
  return (
    <button type="button" class="icon-button" aria-label={label} title={label} onClick={onClick}>
      <Icon of={icon} size={16} />
    </button>
  );
}

/** The links to pages. They do not scroll with the rooms. */
export function PageLinks(): VNode {
  const newReplies = sumOverRooms(({ replies = [] }) => replies.length);
  // Count changes that were lost in a failover here, because their room may no longer have a row in the sidebar.
  const lost = unsent.value.filter(({ wasLost }) => wasLost).length;
  const link = (page: string, title: string, icon: typeof AtSign, count = 0, word = 'unread'): VNode => (
    <a
      href={`/${page}`}
      class={count ? 'room-link unread' : 'room-link'}
      aria-current={route()[0] === page ? 'page' : undefined}
    >
      <Icon of={icon} size={16} />
      <span class="name">{t(title)}</span>
      {/* The inbox's badge already counts new replies, so the link to the threads is only bold. */}
      {count > 0 && <Badge count={count} word={word} isHidden={page === 'threads'} />}
    </a>
  );
  return (
    <nav class="page-links" aria-label={t('pages')} onKeyDown={event => focusNext(event, event.currentTarget, 'a')}>
      {hasLevel2.value && link('mentions', 'inbox', AtSign, unreadInInbox() + unacknowledgedCount.value)}
      {hasLevel3.value && link('threads', 'threads', MessagesSquare, newReplies)}
      {hasLevel2.value && link('saved', 'saved-messages', Bookmark, due.value.length, 'due')}
      {link('drafts', 'drafts-link', Pencil, refusedCount.value + lost, 'drafts-refused')}
      {link('directory', 'directory', BookUser)}
    </nav>
  );
}

interface BadgeProps {
  count: number;
  /** None of the counted messages is addressed to the user. */
  isQuiet?: boolean;
  /** Only screen readers get the count. */
  isHidden?: boolean;
  word?: string;
}

function Badge({ count, isQuiet, isHidden, word = 'unread' }: BadgeProps): VNode {
  return (
    <span class={isHidden ? 'unseen' : isQuiet ? 'badge quiet' : 'badge'}>
      {count > MAX_SHOWN ? `${MAX_SHOWN}+` : count}
      <span class="unseen"> {t(word)}</span>
    </span>
  );
}

/** Each link subscribes only to its own state, because there may be hundreds. */
export const RoomLink = memo(({ id, isTabStop }: { id: string; isTabStop: boolean }): VNode | null => {
  const room = roomOf(id).value;
  const isHere = useComputed(() => route()[1] === id).value;
  const isDrafted = useComputed(() => drafted.value.has(id) || drafted.value.has(editKey(id))).value;
  const failed = useComputed(() =>
    unsent.value.some(unsent => unsent.room === id && unsent.refused && unsent.refused.reason !== HELD),
  ).value;
  if (!room) return null;
  const count = unreadCount(room);
  const openMenu = (event: Event): void => {
    event.preventDefault();
    const { right, top } = (event.currentTarget as Element).getBoundingClientRect();
    // A keyboard event has no pointer position, so open the menu beside the room.
    const { clientX, clientY } = event as Partial<MouseEvent>;
    organise({ kind: 'room', id, at: { x: clientX || right, y: clientY || top } });
  };
  return (
    <li>
      <a
        href={`/rooms/${id}`}
        class={isHighlighted(room) ? 'room-link unread' : 'room-link'}
        aria-current={isHere ? 'page' : undefined}
        tabIndex={isTabStop ? 0 : -1}
        onContextMenu={openMenu}
        onKeyDown={event => event.key === 'ArrowRight' && !event.altKey && openMenu(event)}
        onDragStart={event => event.dataTransfer?.setData(DRAGGED_ROOM, id)}
      >
        <RoomIcon room={room} size={16} />
        <span class="name">
          {titleOf(room)}
          {room.peer && <StatusEmoji id={room.peer} />}
        </span>
        {failed && <span class="failed" role="img" aria-label={t('something-not-sent')} />}
        {!isHere && isDrafted && (
          <span class="drafted" role="img" aria-label={t('draft')}>
            <Icon of={Pencil} size={13} />
          </span>
        )}
        {isMuted(room) && (
          <span class="muted" role="img" aria-label={t('muted')} title={t('muted')}>
            <Icon of={BellOff} size={13} />
          </span>
        )}
        {count > 0 ? (
          <Badge count={count} isQuiet={!needsAttention(room)} />
        ) : room.marked ? (
          <span class="unread-mark" role="img" aria-label={t('room-marked')} title={t('room-marked')} />
        ) : (
          isHighlighted(room) && <span class="badge quiet">{t('new-messages')}</span>
        )}
      </a>
      {/* Keyboard and touch users open this menu through the link. */}
      <button type="button" class="icon-button" tabIndex={-1} aria-hidden="true" title={t('more')} onClick={openMenu}>
        ⋯
      </button>
    </li>
  );
});
