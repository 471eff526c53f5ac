// A room's page: its header, messages and composer.
import { ArrowLeft, Building2, Files, Pin, Search, Star, UserPlus, Users } from 'lucide';
import { Fragment, type VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { plainText } from '../../model/text.ts';
import { isNotes, mayInvite } from '../../shared/messages.ts';
import { CallButton, mayCall } from '../calls/lazy.ts';
import { cameFrom } from '../came-from.ts';
import { DropZone } from '../files/attach.tsx';
import { ReachabilityBanner } from '../offices/lazy.ts';
import { panel } from '../panel/open.ts';
import { Panel } from '../panel/panel.tsx';
import { Absent, PersonSummary } from '../people.tsx';
import { preferences, toggle as toggleList } from '../preferences.ts';
import { revisits } from '../route.ts';
import { canSearch, hasLevel2, hasLevel3 } from '../server.ts';
import { link, personOf, roomOf, roomsKnown, typing, unsent } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { lazy } from '../ui/lazy.tsx';
import { nameOf } from '../ui/name.ts';
import { Empty, Failed, Loading } from '../ui/states.tsx';
import { Line } from '../ui/text.tsx';
import { t } from '../words.ts';
import { RemoveDialog, writingExtras } from '../writing/lazy.ts';
import { removing } from './actions.ts';
import { Announcer } from './announcer.tsx';
import { Composer } from './composer.tsx';
import { MessageList } from './message-list.tsx';
import { type OpenRoom, openRoom } from './open-room.ts';
import { RoomIcon, titleOf } from './title.tsx';
import { UnsentRow } from './unsent.tsx';

const UnknownRoom = lazy(async () => (await import('../more.ts')).UnknownRoom);

export function RoomPage({ id, at }: { id: string; at: number }): VNode {
  const room = roomOf(id).value;
  if (!room) return roomsKnown.value ? <UnknownRoom key={id} id={id} /> : <Loading />;
  return <KnownRoom id={id} at={at} />;
}

/** Switching rooms reuses the header's elements, which is faster. Each part that has state has the room as its key. */
function KnownRoom({ id, at }: { id: string; at: number }): VNode {
  const open = useMemo(() => openRoom(id), [id]);
  useEffect(() => {
    if (at) void open.show(at);
  }, [open, at, revisits.value]);
  useEffect(() => {
    return () => {
      open.onLeave();
      cameFrom.value = undefined;
    };
  }, [open]);
  return (
    <div class="room">
      <DropZone as="main" class="room-main" place={id}>
        <Head id={id} />
        <Conversation key={id} open={open} />
      </DropZone>
      <Fragment key={id}>
        {panel.value && <Panel open={open} panel={panel.value} />}
        {removing.value && <RemoveDialog entry={removing.value} />}
      </Fragment>
    </div>
  );
}

function Conversation({ open }: { open: OpenRoom }): VNode {
  const { id } = open;
  const isDrawn = useDrawn();
  const state = open.state.value;
  const extras = writingExtras.value;
  const room = roomOf(id).value;
  return (
    <>
      {room?.outside && (
        <p class="outside" role="note">
          <Icon of={Building2} size={16} /> {t('outside')}
        </p>
      )}
      {extras && <extras.HistoryUnavailable open={open} />}
      {state === 'ready' || state === 'kept' ? (
        isDrawn ? (
          <MessageList key={open.reloads.value} open={open} />
        ) : (
          <div class="messages" />
        )
      ) : state === 'loading' ? (
        <RoomLoading id={id} />
      ) : (
        <Failed text={state.refused} retry={() => open.reset()} />
      )}
      <SoleMemberHint id={id} />
      {room && Boolean(room.asOf || room.origin) && <ReachabilityBanner room={room} />}
      <footer class="room-foot">
        <Typing id={id} />
        {room?.archived ? extras && <extras.Archived room={room} /> : <Composer open={open} />}
      </footer>
      <Announcer open={open} />
    </>
  );
}

/** Becomes true one task after mounting. Rendering the messages in a separate task keeps clicks responsive. */
function useDrawn(): boolean {
  const [isDrawn, setDrawn] = useState(false);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setDrawn(true));
    return () => clearTimeout(timer);
  }, []);
  return isDrawn;
}

/** The placeholder for a room without cached history, which needs a connection to load. It shows pending messages. */
function RoomLoading({ id }: { id: string }): VNode {
  if (link.value !== 'offline') return <Loading />;
  return (
    <div class="messages">
      <div class="scroller">
        <Empty title={t('no-network')} text={t('room-not-kept')} />
        {unsent.value
          .filter(({ room, method }) => room === id && method === 'MessageService/SendMessage')
          .map((item, index) => (
            <UnsentRow key={item.id} unsent={item} isContinuation={index > 0} />
          ))}
      </div>
    </div>
  );
}

function Head({ id }: { id: string }): VNode | null {
  const room = roomOf(id).value;
  if (!room) return null;
  const found = cameFrom.value?.room === id ? cameFrom.value.address : '';
  const back = t(found ? 'back-to-found' : 'back');
  return (
    <header class="page-head">
      <a
        class={found ? 'icon-button back shown' : 'icon-button back'}
        href={found || '/'}
        aria-label={back}
        title={back}
      >
        <Icon of={ArrowLeft} size={20} />
      </a>
      <RoomIcon key={id} room={room} size={20} />
      <div class="title">
        {/* biome-ignore lint/a11y/useKeyWithClickEvents: the button with the members does the same */}
        <h1 onClick={() => toggle('details')}>{titleOf(room)}</h1>
        {room.peer ? (
          <PersonSummary key={id} id={room.peer} />
        ) : (
          room.topic && (
            <p title={plainText(room.topic)}>
              <Line text={room.topic} />
            </p>
          )
        )}
      </div>
      {mayCall(room) && <CallButton key={`call ${id}`} room={id} />}
      <button
        type="button"
        class="icon-button star also-in-details"
        aria-label={t('favourite')}
        title={t('favourite')}
        aria-pressed={preferences.value.favourites.includes(id)}
        onClick={() => toggleList('favourites', id)}
      >
        <Icon of={Star} />
      </button>
      {canSearch.value && (
        <a class="icon-button" href={`/search?in=${id}`} aria-label={t('search-here')} title={t('search-here')}>
          <Icon of={Search} />
        </a>
      )}
      {hasLevel3.value && (
        <button
          type="button"
          class="icon-button also-in-details"
          aria-label={t('files-here')}
          title={t('files-here')}
          aria-expanded={isOpen('files')}
          onClick={() => toggle('files')}
        >
          <Icon of={Files} />
        </button>
      )}
      {hasLevel2.value && (
        <button
          type="button"
          class="icon-button"
          aria-label={t('pins')}
          title={t('pins')}
          aria-expanded={isOpen('pins')}
          onClick={() => toggle('pins')}
        >
          <Icon of={Pin} />
        </button>
      )}
      <button
        type="button"
        class="icon-button wide"
        aria-label={t('details', { members: room.members })}
        title={t('details', { members: room.members })}
        aria-expanded={isOpen('details')}
        onClick={() => toggle('details')}
      >
        <Icon of={Users} /> {room.members}
      </button>
    </header>
  );
}

/** The webhooks are a section of the details. */
const isOpen = (kind: string): boolean => panel.value?.kind.replace('webhooks', 'details') === kind;

function toggle(kind: 'details' | 'files' | 'pins'): void {
  panel.value = isOpen(kind) ? undefined : { kind };
}

/** Prompts the only member of a room to invite others. */
function SoleMemberHint({ id }: { id: string }): VNode | null {
  const room = roomOf(id).value;
  if (room && isNotes(room)) return <p class="alone">{t('notes-text')}</p>;
  if (room?.members !== 1 || room.peer || !mayInvite(room) || panel.value) return null;
  return (
    <p class="alone">
      {t('alone')}
      <button type="button" class="button" onClick={() => toggle('details')}>
        <Icon of={UserPlus} size={16} /> {t('invite-people')}
      </button>
    </p>
  );
}

function Typing({ id }: { id: string }): VNode {
  const people = (typing.value.get(id) ?? []).map(person => nameOf(personOf(person).value));
  const [first = '', second = ''] = people;
  const peer = roomOf(id).value?.peer ?? '';
  return (
    <p class="typing">
      {link.value === 'up' && people.length > 0
        ? t('typing', { people: people.length, first, second })
        : peer && <Absent id={peer} />}
    </p>
  );
}
