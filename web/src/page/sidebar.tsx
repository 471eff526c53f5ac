// The reader's rooms and direct talks, what is unread in them, and the way to everything else.

import { computed, useComputed } from '@preact/signals';
import {
  Activity,
  ArrowDown,
  ArrowUp,
  AtSign,
  Bookmark,
  BookText,
  ChevronDown,
  ChevronRight,
  Gavel,
  Handshake,
  Inbox,
  LogOut,
  Pencil,
  Plus,
  Scale,
  Search,
  Settings,
  SquarePen,
  UsersRound,
} from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { dayAndTimeOf } from '../model/time.ts';
import { HELD } from '../session/fault.ts';
import type { Room } from '../shared/news.ts';
import { acts, contactAsks, waiting } from './acts.ts';
import { creating } from './creating.ts';
import { drafted, editIn } from './drafts.ts';
import { canNotify } from './notify.ts';
import { palette } from './palette.tsx';
import { reachOf } from './people.tsx';
import { prefer, preferences, toggle } from './preferences.ts';
import { RoomIcon, titleOf } from './room/title.tsx';
import { go, route } from './route.ts';
import { due } from './saved.ts';
import { canSearch, canTalk, hasContacts, hasRecord, isOfficer, isOperator, readRoles } from './server.ts';
import { hasNews, me, personOf, roomOf, rooms, signOut, unreadMentions, unsent } from './session.ts';
import { StatusMenu } from './status-menu.tsx';
import { Avatar, PersonName } from './ui/avatar.tsx';
import { Icon } from './ui/icon.tsx';
import { commandKey, focusNext } from './ui/keys.ts';
import { memo } from './ui/memo.ts';
import { nameOf } from './ui/name.ts';
import { MenuItem, Popup } from './ui/popup.tsx';
import { language, t } from './words.ts';

/** By their names, which takes a while where there are hundreds. */
const sorted = computed(() => {
  const { compare } = new Intl.Collator(language());
  const titles = new Map(rooms.value.map(room => [room, titleOf(room)]));
  return [...titles].sort(([, a], [, b]) => compare(a, b)).map(([room]) => room);
});

export function Sidebar(): VNode {
  const nav = useRef<HTMLElement>(null);
  const { favourites, folded } = preferences.value;
  const all = sorted.value;
  const first = all.filter(({ id }) => favourites.includes(id));
  const here = route()[1];
  const isShown = (part: string, { id }: Room): boolean =>
    !favourites.includes(id) && (!folded.includes(part) || id === here || hasNews(roomOf(id).value));
  const own = all.filter(room => !room.peer && isShown('rooms', room));
  const direct = all.filter(room => room.peer && isShown('direct', room));
  const firstStop = all.some(({ id }) => id === here) ? here : (first[0] ?? own[0] ?? direct[0])?.id;
  // Whoever jumps to a room sees it in the list, too.
  useEffect(() => {
    nav.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest' });
  }, [here, firstStop === here]);
  return (
    <div class="sidebar">
      <button type="button" class="jump" onClick={() => (palette.value = 'all')}>
        <Icon of={Search} size={16} />
        <span>{t(canSearch.value ? 'search-or-jump' : 'jump')}</span>
        <kbd>{commandKey('K')}</kbd>
      </button>
      <div class="room-lists">
        <nav ref={nav} aria-label={t('rooms')} onKeyDown={event => focusNext(event, nav.current, 'a')}>
          {canTalk.value && <MentionsLink />}
          {canTalk.value && <SavedLink />}
          {first.length > 0 && (
            <>
              <header class="section-head">
                <h2>{t('favourites')}</h2>
              </header>
              <RoomList rooms={first} firstStop={firstStop} />
            </>
          )}
          <Section part="rooms">
            <Popup label={t('add-room')} button={<Icon of={Plus} size={16} />}>
              {close => (
                <>
                  <MenuItem
                    icon={<Icon of={Search} size={16} />}
                    onClick={() => {
                      close();
                      go('/browse');
                    }}
                  >
                    {t('browse')}
                  </MenuItem>
                  <MenuItem
                    icon={<Icon of={Plus} size={16} />}
                    onClick={() => {
                      close();
                      creating.value = true;
                    }}
                  >
                    {t('create-room')}
                  </MenuItem>
                </>
              )}
            </Popup>
          </Section>
          <RoomList rooms={own} firstStop={firstStop} />
          <Section part="direct">
            <button
              type="button"
              class="icon-button"
              aria-label={t('write-somebody')}
              title={t('write-somebody')}
              onClick={() => (palette.value = 'people')}
            >
              <Icon of={SquarePen} size={16} />
            </button>
          </Section>
          <RoomList rooms={direct} firstStop={firstStop} />
        </nav>
        <OutOfSight nav={nav} />
      </div>
      <Waiting />
      <AskToNotify />
      <Own />
    </div>
  );
}

/** Whoever operates has one page for all of it; others are told of what they can see or decide. */
function Waiting(): VNode | null {
  if (isOfficer.value) {
    return waiting.value ? (
      <a class="waits" href="/waits" aria-current={route()[0] === 'waits' ? 'page' : undefined}>
        <Icon of={Inbox} size={16} /> <span class="name">{t('waits')}</span> <span class="badge">{waiting.value}</span>
      </a>
    ) : null;
  }
  return (
    <>
      {acts.value.length > 0 && (
        <a class="waits" href="/people">
          <Icon of={Scale} size={16} /> {t('acts-wait', { acts: acts.value.length })}
        </a>
      )}
      {contactAsks.value.length > 0 && (
        <a class="waits" href="/contacts">
          <Icon of={Handshake} size={16} /> {t('contacts-wait', { asks: contactAsks.value.length })}
        </a>
      )}
    </>
  );
}

/** Leads to what is unread above or below the part of the list that can be seen. */
function OutOfSight({ nav }: { nav: { current: HTMLElement | null } }): VNode {
  const [hidden, setHidden] = useState<{ above?: Element | undefined; below?: Element | undefined }>({});
  const look = (): void => {
    const edge = nav.current?.getBoundingClientRect();
    if (!edge) return;
    const links = [...(nav.current?.querySelectorAll('.room-link.unread') ?? [])];
    const above = links.findLast(link => link.getBoundingClientRect().bottom < edge.top + 8);
    const below = links.find(link => link.getBoundingClientRect().top > edge.bottom - 8);
    setHidden(before => (before.above === above && before.below === below ? before : { above, below }));
  };
  const unread = rooms.value.map(({ id }) => (hasNews(roomOf(id).value) ? id : '')).join('');
  useEffect(look, [unread]);
  useEffect(() => {
    const list = nav.current;
    const resized = new ResizeObserver(look);
    if (list) resized.observe(list);
    list?.addEventListener('scroll', look, { passive: true });
    return () => {
      resized.disconnect();
      list?.removeEventListener('scroll', look);
    };
  }, []);
  const button = (link: Element | undefined, place: 'above' | 'below', of: typeof ArrowUp): VNode | null =>
    link ? (
      <button type="button" class={`out-of-sight ${place}`} onClick={() => link.scrollIntoView({ block: 'center' })}>
        <Icon of={of} size={14} /> {t('more-unread')}
      </button>
    ) : null;
  return (
    <>
      {button(hidden.above, 'above', ArrowUp)}
      {button(hidden.below, 'below', ArrowDown)}
    </>
  );
}

/** Nobody misses a message because they did not know that the browser could tell of it. */
function AskToNotify(): VNode | null {
  const { notify, askedToNotify } = preferences.value;
  if (!canNotify || notify || askedToNotify || Notification.permission !== 'default') return null;
  const answer = async (wanted: boolean): Promise<void> => {
    prefer({ askedToNotify: true, notify: wanted && (await Notification.requestPermission()) === 'granted' });
  };
  return (
    <section class="ask" aria-label={t('notifications')}>
      <p>{t('ask-notify')}</p>
      <button type="button" class="link" onClick={() => void answer(true)}>
        {t('yes')}
      </button>
      <button type="button" class="link" onClick={() => void answer(false)}>
        {t('no')}
      </button>
    </section>
  );
}

function MentionsLink(): VNode {
  const unread = unreadMentions();
  return (
    <a
      href="/mentions"
      class={unread ? 'room-link unread' : 'room-link'}
      aria-current={route()[0] === 'mentions' ? 'page' : undefined}
    >
      <Icon of={AtSign} size={16} />
      <span class="name">{t('mentions')}</span>
      {unread > 0 && <Badge count={unread} />}
    </a>
  );
}

function SavedLink(): VNode {
  const count = due.value.length;
  return (
    <a
      href="/saved"
      class={count ? 'room-link unread' : 'room-link'}
      aria-current={route()[0] === 'saved' ? 'page' : undefined}
    >
      <Icon of={Bookmark} size={16} />
      <span class="name">{t('saved-messages')}</span>
      {count > 0 && <Badge count={count} word="due" />}
    </a>
  );
}

/** `isQuiet`: it was said to nobody in particular. */
function Badge({
  count,
  isQuiet,
  word = 'unread',
}: {
  count: number;
  isQuiet?: boolean;
  word?: 'unread' | 'due';
}): VNode {
  return (
    <span class={isQuiet ? 'badge quiet' : 'badge'}>
      {count > MOST_SHOWN ? `${MOST_SHOWN}+` : count}
      <span class="unseen"> {t(word)}</span>
    </span>
  );
}

/** Can be folded until only what is unread is left of it. */
function Section({ part, children }: { part: 'rooms' | 'direct'; children: VNode }): VNode {
  const isFolded = preferences.value.folded.includes(part);
  return (
    <header class="section-head">
      <h2>
        <button type="button" class="fold" aria-expanded={!isFolded} onClick={() => toggle('folded', part)}>
          {t(part)} <Icon of={isFolded ? ChevronRight : ChevronDown} size={14} />
        </button>
      </h2>
      {children}
    </header>
  );
}

function RoomList({ rooms, firstStop }: { rooms: Room[]; firstStop: string | undefined }): VNode {
  return (
    <ul>
      {rooms.map(({ id }) => (
        <li key={id}>
          <RoomLink id={id} isStop={id === firstStop} />
        </li>
      ))}
    </ul>
  );
}

const MOST_SHOWN = 99;

/** Each looks for itself whether anything has changed for it: there may be hundreds. */
const RoomLink = memo(({ id, isStop }: { id: string; isStop: boolean }): VNode | null => {
  const room = roomOf(id).value;
  const isHere = useComputed(() => route()[1] === id).value;
  const isDrafted = useComputed(() => drafted.value.has(id) || drafted.value.has(editIn(id))).value;
  const failed = useComputed(() =>
    unsent.value.some(unsent => unsent.room === id && unsent.refused && unsent.refused.reason !== HELD),
  ).value;
  if (!room) return null;
  return (
    <a
      href={`/rooms/${id}`}
      class={hasNews(room) ? 'room-link unread' : 'room-link'}
      aria-current={isHere ? 'page' : undefined}
      tabIndex={isStop ? 0 : -1}
    >
      <RoomIcon room={room} size={16} />
      <span class="name">{titleOf(room)}</span>
      {failed && <span class="failed" role="img" aria-label={t('something-not-sent')} />}
      {!isHere && isDrafted && (
        <span class="drafted" role="img" aria-label={t('draft')}>
          <Icon of={Pencil} size={13} />
        </span>
      )}
      {room.unread > 0 ? (
        <Badge count={room.unread} isQuiet={!room.peer && !room.mentions} />
      ) : (
        hasNews(room) && <span class="badge quiet">{t('new-messages')}</span>
      )}
    </a>
  );
});

function Own(): VNode {
  return (
    <footer class="own">
      <Popup
        label={t('own-menu', { name: nameOf(personOf(me.value).value) })}
        class="own-button"
        isPlain
        button={
          <>
            <Avatar id={me.value} presence />
            <span class="name">
              <PersonName id={me.value} />
              <OwnStatus />
            </span>
          </>
        }
      >
        {close => <OwnMenu close={close} />}
      </Popup>
    </footer>
  );
}

/** What others are told of one. */
function OwnStatus(): VNode | null {
  const { word, until } = reachOf(personOf(me.value).value, undefined);
  if (!word) return null;
  return <small>{until ? t('until', { word: t(word), time: dayAndTimeOf(until) }) : t(word)}</small>;
}

function OwnMenu({ close }: { close: () => void }): VNode {
  useEffect(readRoles, []);
  const then = (act: () => void) => () => {
    close();
    act();
  };
  return (
    <>
      <StatusMenu close={close} />
      <hr />
      <MenuItem icon={<Icon of={Settings} size={16} />} onClick={then(() => go('/settings'))}>
        {t('settings')}
      </MenuItem>
      {isOfficer.value && (
        <MenuItem icon={<Icon of={Inbox} size={16} />} onClick={then(() => go('/waits'))}>
          {t('waits')}
        </MenuItem>
      )}
      {hasContacts.value && (
        <MenuItem icon={<Icon of={Handshake} size={16} />} onClick={then(() => go('/contacts'))}>
          {t('contacts')}
        </MenuItem>
      )}
      {hasRecord.value && (
        <MenuItem icon={<Icon of={Gavel} size={16} />} onClick={then(() => go('/record'))}>
          {t('record')}
        </MenuItem>
      )}
      {isOperator.value && (
        <>
          <MenuItem icon={<Icon of={Activity} size={16} />} onClick={then(() => go('/cluster'))}>
            {t('cluster')}
          </MenuItem>
          <MenuItem icon={<Icon of={UsersRound} size={16} />} onClick={then(() => go('/people'))}>
            {t('people')}
          </MenuItem>
          <MenuItem icon={<Icon of={BookText} size={16} />} onClick={then(() => go('/rules'))}>
            {t('rules')}
          </MenuItem>
        </>
      )}
      <MenuItem icon={<Icon of={LogOut} size={16} />} onClick={then(signOut)}>
        {t('sign-out')}
      </MenuItem>
    </>
  );
}
