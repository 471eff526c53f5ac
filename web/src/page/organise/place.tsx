// Choosing where one room stands in the sidebar.
import { CheckCheck, Plus } from 'lucide';
import type { VNode } from 'preact';
import { FAVOURITES, hasNews, sectionOf, usualSection } from '../../model/sidebar.ts';
import type { Room } from '../../shared/news.ts';
import { preferences } from '../preferences.ts';
import { tell } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { request, roomOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { focusNext } from '../ui/keys.ts';
import { markRepliesRead, markUnread } from '../unread.ts';
import { t } from '../words.ts';
import { closeDialog, moveRoom, organise } from './open.ts';
import { mayAddSection } from './sections.tsx';

const placesFor = (room: Room): { id: string; name: string }[] => [
  { id: FAVOURITES, name: t('favourites') },
  ...preferences.value.sections,
  { id: usualSection(room), name: t(usualSection(room)) },
];

/** The menu of a room in the sidebar. */
export function RoomDialog({ id }: { id: string }): VNode | null {
  const room = roomOf(id).value;
  if (!room) return null;
  const now = sectionOf(room, preferences.value);
  const move = (section: string): void => {
    moveRoom(id, section);
    closeDialog();
    // The link that had the focus is drawn anew in its section.
    setTimeout(() =>
      document.querySelector<HTMLElement>(`.room-link[href="/rooms/${id}"]`)?.focus({ preventScroll: true }),
    );
  };
  const markRead = (): void => {
    request('MessageService/MarkRead', { room: id, seq: String(room.head) }).catch(tell);
    markRepliesRead(id, room.head);
    if (room.marked) markUnread(id, 0);
    closeDialog();
  };
  return (
    <Dialog title={titleOf(room)} class="room-menu" onClose={closeDialog}>
      <div role="menu" aria-label={titleOf(room)} onKeyDown={event => focusNext(event, event.currentTarget, 'button')}>
        <small aria-hidden="true">{t('sidebar-section')}</small>
        {placesFor(room).map(({ id, name }) => (
          <button
            key={id}
            type="button"
            class="item"
            role="menuitemradio"
            aria-checked={id === now}
            autofocus={id === now}
            onClick={() => move(id)}
          >
            <span class="name">{name}</span>
          </button>
        ))}
        <hr />
        {mayAddSection() && (
          <button type="button" class="item" role="menuitem" onClick={() => organise({ kind: 'section', room: id })}>
            <Icon of={Plus} size={16} /> {t('new-section')}
          </button>
        )}
        {hasNews(room) && (
          <button type="button" class="item" role="menuitem" onClick={markRead}>
            <Icon of={CheckCheck} size={16} /> {t('mark-room-read')}
          </button>
        )}
      </div>
    </Dialog>
  );
}

/** The same choice among a room's details. */
export function SectionChoice({ room }: { room: Room }): VNode {
  return (
    <label class="notify">
      {t('sidebar-section')}
      <select
        value={sectionOf(room, preferences.value)}
        onChange={event => moveRoom(room.id, event.currentTarget.value)}
      >
        {placesFor(room).map(({ id, name }) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
