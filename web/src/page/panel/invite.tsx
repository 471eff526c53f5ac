// Invites users to a room, individually or as the current members of a group.
import { UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { matches } from '../../model/find.ts';
import { showErrorFor } from '../blocked.ts';
import { type Group, readGroupMembers, readMentionableGroups } from '../groups.ts';
import { showError } from '../room/actions.ts';
import { membersOf, readMembers } from '../room/members.ts';
import { messageOf } from '../room/open-room.ts';
import { personOf, request, roomOf } from '../session.ts';
import type { ChoiceItem } from '../ui/choice.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

const MAX_OFFERED = 3;
/** Larger groups are not offered for invitation, because each member costs one request and one event in the room. */
const MAX_GROUP_SIZE = 200;

interface Invited {
  name: string;
  people: PersonJson[];
}

export function Invite({ room, without }: { room: string; without: string[] }): VNode {
  const [groups, setGroups] = useState<Group[]>([]);
  const [chosen, setChosen] = useState<Invited>();
  useEffect(() => {
    if (!roomOf(room).peek()?.peers) readMentionableGroups().then(setGroups, () => undefined);
  }, [room]);
  const invite = (person: string): void => {
    const name = nameOf(personOf(person).peek());
    request('RoomService/InviteMember', { room, person }).then(
      () => showToast(t('invited', { name })),
      showErrorFor(person),
    );
  };
  const choose = async (group: string, name: string): Promise<void> => {
    const [all] = await Promise.all([readGroupMembers(group), readMembers(room)]);
    const memberIds = new Set(membersOf(room).map(({ id }) => id));
    setChosen({ name, people: all.filter(({ id = '', inactive }) => !inactive && !memberIds.has(id)) });
  };
  const groupsFor = (query: string): ChoiceItem[] =>
    groups
      .filter(({ name = '', members = 0 }) => members <= MAX_GROUP_SIZE && matches(name, query))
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
      <PersonPicker without={without} onPick={invite} others={groupsFor} />
      {chosen && <GroupDialog room={room} {...chosen} onClose={() => setChosen(undefined)} />}
    </>
  );
}

function GroupDialog({ room, name, people, onClose }: Invited & { room: string; onClose: () => void }): VNode {
  const [isBegun, setBegun] = useState(false);
  const [faults, setFaults] = useState<string[]>([]);
  const invite = async (): Promise<void> => {
    setBegun(true);
    const refusals: string[] = [];
    for (const person of people)
      await request('RoomService/InviteMember', { room, person: person.id }).catch(error =>
        refusals.push(`${nameOf(person)}: ${messageOf(error)}`),
      );
    showToast(t('group-invited', { done: people.length - refusals.length, all: people.length }));
    if (refusals.length) setFaults(refusals);
    else onClose();
  };
  return (
    <Dialog title={t('invite-group', { name })} onClose={onClose}>
      <p>{people.map(person => nameOf(person)).join(', ') || t('group-is-here')}</p>
      {faults.map(fault => (
        <p key={fault} class="fault" role="alert">
          {fault}
        </p>
      ))}
      <footer>
        <button type="button" class="button primary" disabled={isBegun || !people.length} onClick={() => void invite()}>
          {t('invite')}
        </button>
      </footer>
    </Dialog>
  );
}
