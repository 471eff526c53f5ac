// The details panel: a room's topic, members and settings.
import { Files, LogOut, UserPlus, Webhook } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { RoleJson } from '../../gen/hansard/v1/event_pb.ts';
import type { ListMembersResponseJson, MemberJson, RoomNotifyJson } from '../../gen/hansard/v1/room_pb.ts';
import { mayHaveHooks } from '../../model/hooks.ts';
import { notifyOf } from '../../model/sidebar.ts';
import { isNotes, mayInvite, type Room } from '../../shared/messages.ts';
import { Home } from '../offices/lazy.ts';
import { MAX_PEERS } from '../organise/new-message.tsx';
import { organise } from '../organise/open.ts';
import { SectionChoice } from '../organise/place.tsx';
import { StatusEmoji } from '../people.tsx';
import { showError } from '../room/actions.ts';
import { navigate } from '../route.ts';
import { hasLevel2, hasLevel3 } from '../server.ts';
import { call, level, me, office, personOf, refresh, request, roomOf } from '../session.ts';
import { Avatar, Outsider, PersonName } from '../ui/avatar.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { lazy } from '../ui/lazy.tsx';
import { detailsOf, nameOf, stripBidi } from '../ui/name.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { Line } from '../ui/text.tsx';
import { t } from '../words.ts';
import { Invite } from './invite.tsx';
import { panel } from './open.ts';
import { RoomChanges } from './room-changes.tsx';

const Webhooks = lazy(async () => (await import('../webhooks/webhooks.tsx')).Webhooks);

const PAGE = 200;
/** A longer member list is placed last, because it would hide the controls below it. */
const FEW_MEMBERS = 8;
const ROLES: RoleJson[] = ['ROLE_OWNER', 'ROLE_MEMBER', 'ROLE_GUEST'];

export function Details({ id }: { id: string }): VNode | null {
  const room = roomOf(id).value;
  const [isInviting, setInviting] = useState((room?.members ?? 0) < 2 && !room?.peers);
  const [isFew] = useState((room?.members ?? 0) <= FEW_MEMBERS);
  if (!room) return null;
  const isOwner = room.role === 'ROLE_OWNER' && !room.closed && !room.peer;
  const isFull = (room.peers?.length ?? 0) >= MAX_PEERS;
  const mayAdd = mayInvite(room) && !room.peer && !isFull;
  const people = (
    <section>
      <header class="section-head">
        <h3>{t('members', { members: room.members })}</h3>
        {room.peer && hasLevel3.value && (
          <button type="button" class="link" onClick={() => organise({ kind: 'new-message', people: [room.peer] })}>
            <Icon of={UserPlus} size={16} /> {t('add-people')}
          </button>
        )}
        {mayAdd && (
          <button type="button" class="link" aria-expanded={isInviting} onClick={() => setInviting(!isInviting)}>
            <Icon of={UserPlus} size={16} /> {t(room.peers ? 'add-people' : 'invite')}
          </button>
        )}
      </header>
      {!room.peer && !room.closed && !room.origin && <small>{t(isFull ? 'talk-full' : accessOf(room))}</small>}
      <Members id={id} count={room.members} isOwner={isOwner} isInviting={isInviting && mayAdd} />
    </section>
  );
  return (
    <>
      <Topic id={id} mayChange={isOwner} />
      {(office.value || room.confined) && <Home room={room} />}
      {isFew && people}
      {hasLevel3.value && (
        <button type="button" class="link" onClick={() => (panel.value = { kind: 'files' })}>
          <Icon of={Files} size={16} /> {t('files-here')}
        </button>
      )}
      {mayHaveHooks(room, level.value) && <WebhooksSection key={id} room={room} />}
      {hasLevel2.value && !isNotes(room) && <Notify id={id} />}
      {!room.archived && <SectionChoice room={room} />}
      {hasLevel3.value && <RoomChanges room={room} />}
      {!isFew && people}
      {!room.peer && <Leave room={room} />}
    </>
  );
}

/** Returns the translation key of the text that describes how much history a new member can read. */
function accessOf({ visibility, historyShared }: Room): string {
  return visibility === 'VISIBILITY_PUBLIC'
    ? 'public-text'
    : historyShared
      ? 'history-is-shared'
      : 'history-not-shared';
}

function WebhooksSection({ room }: { room: Room }): VNode {
  const isOpen = panel.value?.kind === 'webhooks';
  const section = useRef<HTMLElement>(null);
  // A link may point to this section.
  useEffect(() => {
    if (isOpen) section.current?.scrollIntoView();
  }, []);
  return (
    <section ref={section} class="webhooks" aria-label={t('webhooks')}>
      <button
        type="button"
        class="link"
        aria-expanded={isOpen}
        onClick={() => (panel.value = { kind: isOpen ? 'details' : 'webhooks' })}
      >
        <Icon of={Webhook} size={16} /> {t('webhooks')}
      </button>
      {isOpen && <Webhooks room={room} />}
    </section>
  );
}

function Leave({ room }: { room: Room }): VNode {
  const leave = () => request('RoomService/LeaveRoom', { room: room.id });
  const goHome = (): void => {
    refresh();
    navigate('/');
  };
  return room.peers ? (
    <div>
      <FormDialog title={t('leave-talk')} action={t('leave-talk')} submit={leave} onDone={goHome}>
        <p>{t(isNotes(room) ? 'leave-notes-text' : 'leave-talk-text')}</p>
      </FormDialog>
    </div>
  ) : (
    <button type="button" class="button leave" onClick={() => void leave().then(goHome, showError)}>
      <Icon of={LogOut} size={16} /> {t('leave')}
    </button>
  );
}

const NOTIFY: RoomNotifyJson[] = ['ROOM_NOTIFY_ALL', 'ROOM_NOTIFY_MENTIONS', 'ROOM_NOTIFY_NOTHING'];

/** The user's notification setting for the room, shared by all their devices. */
function Notify({ id }: { id: string }): VNode {
  const chosen = notifyOf(roomOf(id).value);
  return (
    <label class="notify">
      {t('notify-of')}
      <select
        value={chosen}
        onChange={event => {
          const select = event.currentTarget;
          request('RoomService/SetRoomNotify', { room: id, notify: select.value }).then(refresh, error => {
            select.value = notifyOf(roomOf(id).peek());
            showError(error);
          });
        }}
      >
        {NOTIFY.map(notify => (
          <option key={notify} value={notify}>
            {t('notify-choice', { notify })}
          </option>
        ))}
      </select>
    </label>
  );
}

function Topic({ id, mayChange }: { id: string; mayChange: boolean }): VNode | null {
  const topic = roomOf(id).value?.topic ?? '';
  if (!mayChange)
    return topic ? (
      <p class="topic">
        <Line text={topic} />
      </p>
    ) : null;
  const save = (field: HTMLInputElement): void => {
    if (field.value.trim() === topic) return;
    request('RoomService/SetRoomTopic', { room: id, topic: field.value.trim() }).catch(error => {
      // The field has no button, so text that stays in it looks saved.
      field.value = topic;
      showError(error);
    });
  };
  return (
    <form
      class="topic"
      onSubmit={event => {
        event.preventDefault();
        (document.activeElement as HTMLElement).blur();
      }}
    >
      <label>
        {t('topic')}
        <input
          name="topic"
          key={topic}
          defaultValue={topic}
          placeholder={t('topic-hint')}
          autocomplete="off"
          onChange={event => save(event.currentTarget)}
        />
      </label>
    </form>
  );
}

function Organisation({ id }: { id: string }): VNode | null {
  const { organisation = '', inactive } = personOf(id).value ?? {};
  const name = stripBidi(organisation);
  return name ? <span class="organisation">{inactive ? t('member-ended', { name }) : name}</span> : null;
}

interface MembersProps {
  id: string;
  count: number;
  isOwner: boolean;
  isInviting: boolean;
}

function Members({ id, count, isOwner, isInviting }: MembersProps): VNode {
  const [members, setMembers] = useState<MemberJson[]>([]);
  const [next, setNext] = useState('');
  const [reloads, setReloads] = useState(0);
  const read = async (pageToken: string): Promise<void> => {
    const page = await call<ListMembersResponseJson>('RoomService/ListMembers', {
      room: id,
      pageSize: PAGE,
      pageToken,
    });
    setMembers(before => (pageToken ? [...before, ...(page.members ?? [])] : (page.members ?? [])));
    setNext(page.nextPageToken ?? '');
  };
  useEffect(() => {
    read('').catch(showError);
  }, [id, count, reloads]);
  // Sort by role, owners first, and then by name.
  const rank = ({ person = '', role }: MemberJson): string =>
    `${ROLES.indexOf(role ?? 'ROLE_MEMBER')} ${nameOf(personOf(person).value)}`;
  const sorted = [...members].sort((a, b) => rank(a).localeCompare(rank(b)));
  const membersByName = Map.groupBy(members, ({ person = '' }) => nameOf(personOf(person).value));
  const hasNamesake = (person: string): boolean => membersByName.get(nameOf(personOf(person).value))?.length !== 1;
  const then = (done: Promise<unknown>): void => void done.then(() => setReloads(reloads + 1), showError);
  return (
    <>
      {isInviting && <Invite room={id} without={members.map(({ person = '' }) => person)} />}
      <ul class="people">
        {sorted.map(({ person = '', role }) => (
          <li key={person}>
            <button type="button" class="person" onClick={() => (panel.value = { kind: 'person', id: person })}>
              <Avatar id={person} size="s" presence />
              <span class="name">
                <PersonName id={person} />
                <StatusEmoji id={person} />
                <Organisation id={person} />
              </span>
              <Outsider id={person} />
              {hasNamesake(person) && <small>{detailsOf(personOf(person).value)}</small>}
            </button>
            {role !== 'ROLE_MEMBER' && <small>{t('role', { role: role ?? '' })}</small>}
            {isOwner && person !== me.value && (
              <Popup label={t('change-role', { name: nameOf(personOf(person).value) })} button="⋯">
                {close => (
                  <>
                    {ROLES.filter(other => other !== role && !roomOf(id).value?.origin).map(other => (
                      <MenuItem
                        key={other}
                        onClick={() => {
                          close();
                          then(request('RoomService/SetMemberRole', { room: id, person, role: other }));
                        }}
                      >
                        {t('make', { role: other })}
                      </MenuItem>
                    ))}
                    <MenuItem
                      danger
                      onClick={() => {
                        close();
                        then(request('RoomService/RemoveMember', { room: id, person }));
                      }}
                    >
                      {t('remove')}
                    </MenuItem>
                  </>
                )}
              </Popup>
            )}
          </li>
        ))}
      </ul>
      {next && (
        <button type="button" class="link" onClick={() => void read(next).catch(showError)}>
          {t('more-people')}
        </button>
      )}
    </>
  );
}
