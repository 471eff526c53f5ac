// A room's context menu in the sidebar, and the choice of its section.
import { Bell, BellOff, CheckCheck, LogOut, Plus } from 'lucide';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { defaultSection, FAVOURITES, hasUnread, isMuted, notifyOf, sectionOf } from '../../model/sidebar.ts';
import type { Room } from '../../shared/messages.ts';
import { preferences } from '../preferences.ts';
import { showError } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { navigate, route } from '../route.ts';
import { hasLevel2 } from '../server.ts';
import { refresh, request, roomOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { focusNext, isTouch } from '../ui/keys.ts';
import { markRoomRead } from '../unread.ts';
import { t } from '../words.ts';
import { closeDialog, moveRoom, organise, type Point } from './open.ts';
import { mayAddSection } from './sections.tsx';

const MARGIN_PX = 8;

const sectionsFor = (room: Room): { id: string; name: string }[] => [
  { id: FAVOURITES, name: t('favourites') },
  ...preferences.value.sections,
  { id: defaultSection(room), name: t(defaultSection(room)) },
];

/** The context menu of a room. It opens at the pointer, except on touch screens, where the finger would hide it. */
export function RoomDialog({ id, at }: { id: string; at: Point }): VNode | null {
  const room = roomOf(id).value;
  const menu = useRef<HTMLDivElement>(null);
  const isAtPointer = !isTouch();
  useLayoutEffect(() => {
    const dialog = menu.current?.closest('dialog');
    if (!dialog || !isAtPointer) return;
    dialog.style.left = `${Math.min(at.x, innerWidth - dialog.offsetWidth - MARGIN_PX)}px`;
    dialog.style.top = `${Math.min(at.y, innerHeight - dialog.offsetHeight - MARGIN_PX)}px`;
    dialog.oncontextmenu = event => {
      event.preventDefault();
      if (event.target === dialog) closeDialog();
    };
  });
  if (!room) return null;
  const current = sectionOf(room, preferences.value);
  const move = (section: string): void => {
    moveRoom(id, section);
    closeDialog();
    // The focused link is re-created in its new section, so restore the focus.
    setTimeout(() =>
      document.querySelector<HTMLElement>(`.room-link[href="/rooms/${id}"]`)?.focus({ preventScroll: true }),
    );
  };
  const markRead = (): void => {
    markRoomRead(room).catch(showError);
    closeDialog();
  };
  const toggleMute = (): void => {
    const notify = isMuted(room) ? notifyOf({ ...room, notify: 'ROOM_NOTIFY_UNSPECIFIED' }) : 'ROOM_NOTIFY_NOTHING';
    request('RoomService/SetRoomNotify', { room: id, notify }).then(refresh, showError);
    closeDialog();
  };
  const leave = (): void => {
    request('RoomService/LeaveRoom', { room: id }).then(() => {
      refresh();
      if (route()[1] === id) navigate('/');
    }, showError);
    closeDialog();
  };
  return (
    <Dialog
      title={titleOf(room)}
      class={isAtPointer ? 'room-menu at-pointer' : 'room-menu'}
      bare={isAtPointer}
      onClose={closeDialog}
    >
      <div
        ref={menu}
        role="menu"
        aria-label={titleOf(room)}
        onKeyDown={event => focusNext(event, event.currentTarget, 'button')}
      >
        <small aria-hidden="true">{t('sidebar-section')}</small>
        {sectionsFor(room).map(({ id, name }) => (
          <button
            key={id}
            type="button"
            class="item"
            role="menuitemradio"
            aria-checked={id === current}
            autofocus={id === current}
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
        {hasUnread(room) && (
          <button type="button" class="item" role="menuitem" onClick={markRead}>
            <Icon of={CheckCheck} size={16} /> {t('mark-room-read')}
          </button>
        )}
        {hasLevel2.value && (
          <button type="button" class="item" role="menuitem" onClick={toggleMute}>
            <Icon of={isMuted(room) ? Bell : BellOff} size={16} /> {t(isMuted(room) ? 'unmute-room' : 'mute-room')}
          </button>
        )}
        {/* Public rooms only: after an accidental tap, a private room would need a new invitation. */}
        {room.visibility === 'VISIBILITY_PUBLIC' && room.role === 'ROLE_MEMBER' && (
          <button type="button" class="item" role="menuitem" onClick={leave}>
            <Icon of={LogOut} size={16} /> {t('leave')}
          </button>
        )}
      </div>
    </Dialog>
  );
}

/** The section choice in the room's details panel. */
export function SectionChoice({ room }: { room: Room }): VNode {
  return (
    <label class="notify">
      {t('sidebar-section')}
      <select
        value={sectionOf(room, preferences.value)}
        onChange={event => moveRoom(room.id, event.currentTarget.value)}
      >
        {sectionsFor(room).map(({ id, name }) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
