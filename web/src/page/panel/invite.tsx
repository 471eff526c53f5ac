// Invites users to a room, individually, as the current members of a group, or as new guests.
import { UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { showErrorFor } from '../blocked.ts';
import { type Group, readGroupMembers, readMentionableGroups } from '../groups.ts';
import { showError } from '../room/actions.ts';
import { membersOf, readMembers } from '../room/members.ts';
import { level, personOf, request, roomOf } from '../session.ts';
import type { ChoiceItem } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { lazy } from '../ui/lazy.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { type Invitees, InviteGroup } from './invite-group.tsx';

const InviteGuest = lazy(async () => (await import('../guests/invite-guest.tsx')).InviteGuest, true);

const MAX_OFFERED = 3;

export function Invite({ room, without }: { room: string; without: string[] }): VNode {
  const [groups, setGroups] = useState<Group[]>([]);
  const [chosen, setChosen] = useState<Invitees>();
  useEffect(() => {
    if (!roomOf(room).peek()?.peers) readMentionableGroups().then(setGroups, () => undefined);
  }, [room]);
  const invite = (person: string): void => {
    const name = nameOf(personOf(person).peek());
    request('RoomService/InviteMember', { room, person }).then(
      () => showToast(t('invited', { name })),
      showErrorFor(person, room),
    );
  };
  const choose = async (group: string, name: string): Promise<void> => {
    const [all] = await Promise.all([readGroupMembers(group), readMembers(room)]);
    const memberIds = new Set(membersOf(room).map(({ id }) => id));
    setChosen({ name, people: all.filter(({ id = '', inactive }) => !inactive && !memberIds.has(id)) });
  };
  const groupsFor = (query: string): ChoiceItem[] =>
    groups
      .filter(({ name = '' }) => matches(name, query))
      .slice(0, MAX_OFFERED)
      .map(({ id = '', name = '', members = 0, creator }) => ({
        key: id,
        pick: () => void choose(id, name).catch(showError),
        content: (
          <>
            <Icon of={UsersRound} /> <span class="name">{name}</span>
            <small>
              {t('members', { members })}
              {creator && ` · ${t('custom-group')}`}
            </small>
          </>
        ),
      }));
  return (
    <>
      {level.value >= 5 && !roomOf(room).value?.peers && <InviteGuest room={room} />}
      <PersonPicker without={without} onPick={invite} others={groupsFor} />
      {chosen && <InviteGroup room={room} {...chosen} onClose={() => setChosen(undefined)} />}
    </>
  );
}
