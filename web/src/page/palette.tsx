// The command palette, for jumping to rooms, users, public rooms and pages by name.
import { signal } from '@preact/signals';
import {
  Activity,
  Archive,
  AtSign,
  Bookmark,
  BookText,
  BookUser,
  Compass,
  Files,
  Gavel,
  Handshake,
  Hash,
  Inbox,
  MessagesSquare,
  Pencil,
  Plus,
  Search,
  Settings,
  SlidersHorizontal,
  SquarePen,
  StickyNote,
  UsersRound,
} from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RoomJson } from '../gen/hansard/v1/room_pb.ts';
import { matches } from '../model/find.ts';
import { hasNews, unreadCount } from '../model/sidebar.ts';
import { isNotes, type Room } from '../shared/news.ts';
import { creating } from './creating.ts';
import { publicRooms, readerLast, useFoundPeople } from './directory.ts';
import { organise } from './organise/open.ts';
import { panel } from './panel/open.ts';
import { tellOf } from './parted.ts';
import { RoomIcon, titleOf } from './room/title.tsx';
import { go, route } from './route.ts';
import { canSearch, canTalk, hasContacts, hasLevel3, hasRecord, isOfficer, isOperator, readRoles } from './server.ts';
import { me, personOf, refresh, request, roomOf, rooms } from './session.ts';
import { Avatar } from './ui/avatar.tsx';
import { Choice, type ChoiceItem } from './ui/choice.tsx';
import { Dialog } from './ui/dialog.tsx';
import { Icon } from './ui/icon.tsx';
import { nameOf, whatOf } from './ui/name.ts';
import { t } from './words.ts';

/** Whether the palette is open. */
export const palette = signal(false);

const MOST_ROOMS = 12;
const MOST_PEOPLE = 8;

/** Notes to self are a group DM, which needs feature level 3. */
export const canWriteTo = (person = ''): boolean => person !== me.value || hasLevel3.value;

/** Opens the DM with a user, or the current user's notes. */
export function openDirect(person: string): void {
  const [method, body] =
    person === me.peek() ? ['OpenGroupTalk', { people: [person] }] : ['OpenDirectRoom', { person }];
  request<{ room: RoomJson }>(`RoomService/${method}`, body).then(({ room }) => {
    refresh();
    go(`/rooms/${room.id}`);
  }, tellOf(person));
}

export function Palette(): VNode | null {
  return palette.value ? <Open /> : null;
}

function Open(): VNode {
  const [words, setWords] = useState('');
  const people = useFoundPeople(words, MOST_PEOPLE + 1);
  const [others, setOthers] = useState<RoomJson[]>([]);
  useEffect(readRoles, []);
  useEffect(() => {
    publicRooms().then(setOthers, () => undefined);
  }, []);

  const close = (): void => {
    palette.value = false;
  };
  const then = (act: () => void) => () => {
    close();
    act();
  };

  const own = new Set(rooms.value.map(({ id }) => id));
  const title = t('jump');
  const named = rooms.value
    .map(room => roomOf(room.id).peek() ?? room)
    .filter(room => matches(titleOf(room), words) && (words || !room.archived));
  // For a typed name, rank the user above any group DM that includes them.
  const isSecond = (room: Room): boolean => Boolean(room.archived || (words && room.peers?.length));
  named.sort((a, b) => Number(hasNews(b)) - Number(hasNews(a)) || b.active - a.active || b.created - a.created);
  const itemOf = (room: Room, group: string): ChoiceItem => ({
    key: room.id,
    group: t(group),
    pick: then(() => go(`/rooms/${room.id}`)),
    content: (
      <>
        <RoomIcon room={room} /> <span class="name">{titleOf(room)}</span>
        {room.peer && <small>{whatOf(personOf(room.peer).value)}</small>}
        {unreadCount(room) > 0 && <span class="badge">{unreadCount(room)}</span>}
      </>
    ),
  });
  const items: ChoiceItem[] = [
    ...named
      .filter(room => !isSecond(room))
      .slice(0, MOST_ROOMS)
      .map(room => itemOf(room, 'your-rooms')),
    ...people
      .filter(({ id }) => canWriteTo(id) && !named.some(room => room.peer === id))
      // A search for "Directory" means the page, not the bot "Company directory".
      .filter(({ bot }) => !bot || !pages().some(({ title }) => matches(title, words)))
      .sort(readerLast)
      .slice(0, MOST_PEOPLE)
      .map(person => ({
        key: person.id as string,
        group: t('people'),
        pick: then(() => openDirect(person.id as string)),
        content: (
          <>
            <Avatar id={person.id as string} size="s" /> <span class="name">{nameOf(person)}</span>
            <small>{person.id === me.value ? t('notes-to-self') : whatOf(person)}</small>
          </>
        ),
      })),
    ...named
      .filter(room => words && room.peers?.length)
      .slice(0, MOST_ROOMS)
      .map(room => itemOf(room, 'group-talks')),
    ...named
      .filter(room => room.archived)
      .slice(0, MOST_ROOMS)
      .map(room => itemOf(room, 'archived-rooms')),
    ...others
      .filter(({ id, name, archived }) => !archived && !own.has(id as string) && words && matches(name ?? '', words))
      .slice(0, MOST_PEOPLE)
      .map(({ id, name }) => ({
        key: id as string,
        group: t('other-rooms'),
        pick: then(() => go(`/rooms/${id}`)),
        content: (
          <>
            <Icon of={Hash} /> <span class="name">{name}</span>
          </>
        ),
      })),
    ...pages()
      .filter(({ title }) => matches(title, words))
      .map(({ title, icon, act }) => ({
        key: title,
        group: t('pages'),
        pick: then(act),
        content: (
          <>
            <Icon of={icon} /> <span class="name">{title}</span>
          </>
        ),
      })),
    ...(words.trim() && canSearch.value
      ? [
          {
            key: 'search',
            group: t('messages'),
            pick: then(() => go(`/search?${new URLSearchParams({ text: words.trim() })}`)),
            content: (
              <>
                <Icon of={Search} /> <span class="name">{t('search-for', { words: words.trim() })}</span>
              </>
            ),
          },
        ]
      : []),
  ];
  return (
    <Dialog title={title} bare class="palette" onClose={close}>
      <Choice label={title} words={words} onWords={setWords} items={items} />
    </Dialog>
  );
}

function pages(): { title: string; icon: typeof Hash; act: () => void }[] {
  return [
    ...(canSearch.value ? [{ title: t('search'), icon: Search, act: () => go('/search') }] : []),
    { title: t('new-message'), icon: SquarePen, act: () => organise({ kind: 'new-message' }) },
    ...(canTalk.value
      ? [
          { title: t('inbox'), icon: AtSign, act: () => go('/mentions') },
          { title: t('saved-messages'), icon: Bookmark, act: () => go('/saved') },
        ]
      : []),
    ...(hasLevel3.value ? [{ title: t('threads'), icon: MessagesSquare, act: () => go('/threads') }] : []),
    { title: t('drafts-link'), icon: Pencil, act: () => go('/drafts') },
    ...(hasLevel3.value && roomOf(route()[1] ?? '').value
      ? [{ title: t('files-here'), icon: Files, act: () => (panel.value = { kind: 'files' }) }]
      : []),
    ...(hasLevel3.value && !rooms.value.some(isNotes)
      ? [{ title: t('notes-to-self'), icon: StickyNote, act: () => openDirect(me.value) }]
      : []),
    { title: t('directory'), icon: BookUser, act: () => go('/directory') },
    { title: t('browse'), icon: Compass, act: () => go('/browse') },
    { title: t('create-room'), icon: Plus, act: () => (creating.value = true) },
    { title: t('archived-rooms'), icon: Archive, act: () => go('/browse/archived') },
    { title: t('organise'), icon: SlidersHorizontal, act: () => organise({ kind: 'sidebar' }) },
    { title: t('settings'), icon: Settings, act: () => go('/settings') },
    ...(hasContacts.value ? [{ title: t('contacts'), icon: Handshake, act: () => go('/contacts') }] : []),
    ...(hasRecord.value ? [{ title: t('record'), icon: Gavel, act: () => go('/record') }] : []),
    ...(isOfficer.value ? [{ title: t('waits'), icon: Inbox, act: () => go('/waits') }] : []),
    ...(isOperator.value
      ? [
          { title: t('cluster'), icon: Activity, act: () => go('/cluster') },
          { title: t('people'), icon: UsersRound, act: () => go('/people') },
          { title: t('rules'), icon: BookText, act: () => go('/rules') },
        ]
      : []),
  ];
}
