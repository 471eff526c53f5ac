// A room's members, for mentions. Only the first thousand are loaded, which is all of them in most rooms.

import type { ListMembersResponseJson } from '../../gen/hansard/v1/room_pb.ts';
import {
  EVERYONE,
  EVERYONE_ALIASES,
  findMentions,
  type MentionTarget,
  mentionedIds,
  type PickedMention,
} from '../../model/mentions.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import type { EventJson } from '../../shared/messages.ts';
import { groupsOf, namedGroups, readGroups } from '../groups.ts';
import { hasLevel2 } from '../server.ts';
import { call, loadPeople, me, peekPerson, personOf, roomOf } from '../session.ts';
import { authorOf } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { openedRoom } from './open-room.ts';

const PAGE = 1000;
/** The maximum number of users and of groups that one message can mention. */
export const MAX_PEOPLE = 50;
export const MAX_GROUPS = 10;
const EVERYONE_TARGETS = EVERYONE_ALIASES.map(name => ({ id: EVERYONE, name, isOwn: true }));
const known = new Map<string, { count: number; ids: string[] }>();
const reading = new Map<string, Promise<unknown>>();

export const hasUnloadedMembers = (room: string): boolean => (known.get(room)?.count ?? 0) > PAGE;

export const hasMembers = (room: string): boolean => known.get(room)?.count === (roomOf(room).peek()?.members ?? 0);

/** Loads a room's members and the groups. Called once a text has an `@`; later calls use the cache. */
export function readMembers(room: string): Promise<unknown> {
  const read = reading.get(room) ?? readUncached(room).finally(() => reading.delete(room));
  reading.set(room, read);
  return read;
}

async function readUncached(room: string): Promise<void> {
  const groups = hasLevel2.peek() ? readGroups().catch(() => undefined) : undefined;
  if (hasMembers(room)) return void (await groups);
  const count = roomOf(room).peek()?.members ?? 0;
  const page = await call<ListMembersResponseJson>('RoomService/ListMembers', { room, pageSize: PAGE });
  const ids = (page.members ?? []).map(({ person = '' }) => person);
  await Promise.all([loadPeople(ids), groups]);
  known.set(room, { count, ids });
}

/** Until the members are loaded, as when offline, the authors of the loaded messages stand in for them. */
export function membersOf(room: string): MentionTarget[] {
  const authors = () =>
    new Set(
      openedRoom(room)
        ?.rows.peek()
        .map(({ event }) => event.sender ?? ''),
    );
  const ids = known.get(room)?.ids ?? [...authors()].filter(id => id && peekPerson(id));
  return ids.map(id => ({ id, name: nameOf(personOf(id).peek()) }));
}

/** Whether a user is known not to be a member of the room. */
export function isNonMember(room: string, person: string): boolean {
  const ids = known.get(room)?.ids;
  return ids !== undefined && ids.length === roomOf(room).peek()?.members && !ids.includes(person);
}

/** Returns everything that an `@name` typed in full can mention: the room's members, everyone, and groups. */
export function mentionableIn(room: string): MentionTarget[] {
  const groups = namedGroups();
  // A group's name takes precedence over an alias for everyone.
  const everyone = EVERYONE_TARGETS.filter(
    ({ name }) => name === EVERYONE || !groups.some(group => group.name.toLowerCase() === name),
  );
  return [...membersOf(room), ...everyone, ...groups];
}

/** Returns a message's mention fields, from its text and from the user that it replies to. */
export function mentionsIn(
  room: string,
  text: string,
  chosen: readonly PickedMention[],
  repliedTo: string,
): { mentions?: string[]; mentionAll?: true; mentionGroups?: string[] } {
  // The copy of a reply mentions no users, because the reply itself already did.
  if (!hasLevel2.peek() || copiedReply(room, text)) return {};
  const isGroup = new Set(namedGroups().map(({ id }) => id));
  const found = mentionedIds(text, mentionableIn(room), chosen);
  const people = [...new Set([authorOf(repliedTo), ...found])]
    .filter(id => id && id !== EVERYONE && id !== me.peek() && !isGroup.has(id))
    .slice(0, MAX_PEOPLE);
  const mentionGroups = [...found].filter(id => isGroup.has(id)).slice(0, MAX_GROUPS);
  return {
    ...(people.length ? { mentions: people } : {}),
    ...(found.has(EVERYONE) ? { mentionAll: true } : {}),
    ...(mentionGroups.length ? { mentionGroups } : {}),
  };
}

type Mentions = Pick<EventJson, 'mentions' | 'mentionAll' | 'mentionGroups'>;

/** Finds a message's existing mentions in its text, so that they are preserved in an edit. */
export function pickedIn(text: string, message: Mentions): PickedMention[] {
  return findMentions(text, mentionedIn(message)).map(({ from, to, named }) => ({ id: named.id, from, to }));
}

/** Returns the mention targets of an event, with their names. */
export function mentionedIn(event: Mentions): MentionTarget[] {
  const people = (event.mentions ?? []).map(id => {
    const author = authorOf(id);
    const label = author === id ? undefined : `@${nameOf(personOf(author).value)}`;
    return { id, name: nameOf(personOf(id).value), label, isOwn: author === me.value };
  });
  const everyone = event.mentionAll ? EVERYONE_TARGETS : [];
  return [...people, ...everyone, ...groupsOf(event)];
}
