// A room's members, for mentions. Only the first thousand are loaded, which is all of them in most rooms.
import type { ListMembersResponseJson } from '../../gen/hansard/v1/room_pb.ts';
import { type Chosen, EVERYBODY, findMentions, meantBy, NAMES_OF_EVERYBODY, type Named } from '../../model/mentions.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import type { EventJson } from '../../shared/news.ts';
import { groupsOf, namedGroups, readGroups } from '../groups.ts';
import { canTalk } from '../server.ts';
import { call, me, meet, personOf, roomOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';

const PAGE = 1000;
/** The limits on mentions in one message. */
const MOST_PEOPLE = 50;
const MOST_GROUPS = 10;
const EVERYBODY_NAMED = NAMES_OF_EVERYBODY.map(name => ({ id: EVERYBODY, name, isOwn: true }));
const known = new Map<string, { count: number; ids: string[] }>();

/** Loads a room's members and the groups. Called when the user starts writing; later calls use the cache. */
export async function readMembers(room: string): Promise<void> {
  if (canTalk.peek()) await readGroups().catch(() => undefined);
  const count = roomOf(room).peek()?.members ?? 0;
  if (known.get(room)?.count === count) return;
  const page = await call<ListMembersResponseJson>('RoomService/ListMembers', { room, pageSize: PAGE });
  const ids = (page.members ?? []).map(({ person = '' }) => person);
  await meet(ids);
  known.set(room, { count, ids });
}

export function membersOf(room: string): Named[] {
  const ids = known.get(room)?.ids ?? [];
  return ids.map(id => ({ id, name: nameOf(personOf(id).peek()) }));
}

/** Whether a user is known not to be a member of the room. */
export function isNonMember(room: string, person: string): boolean {
  const ids = known.get(room)?.ids;
  return ids !== undefined && ids.length === roomOf(room).peek()?.members && !ids.includes(person);
}

/** Returns all names that become a mention when typed in full. */
export function mentionableIn(room: string): Named[] {
  const groups = namedGroups();
  // A group's name takes precedence over an alias for everyone.
  const everybody = EVERYBODY_NAMED.filter(
    ({ name }) => name === EVERYBODY || !groups.some(group => group.name.toLowerCase() === name),
  );
  return [...membersOf(room), ...everybody, ...groups];
}

/** Returns a message's mention fields, from its text and from the user that it replies to. */
export function mentionsIn(
  room: string,
  text: string,
  chosen: readonly Chosen[],
  answered: string,
): { mentions?: string[]; mentionAll?: true; mentionGroups?: string[] } {
  // The copy of a reply mentions no users, because the reply itself already did.
  if (!canTalk.peek() || copiedReply(room, text)) return {};
  const isGroup = new Set(namedGroups().map(({ id }) => id));
  const found = meantBy(text, mentionableIn(room), chosen);
  const people = [...new Set([answered, ...found])]
    .filter(id => id && id !== EVERYBODY && id !== me.peek() && !isGroup.has(id))
    .slice(0, MOST_PEOPLE);
  const mentionGroups = [...found].filter(id => isGroup.has(id)).slice(0, MOST_GROUPS);
  return {
    ...(people.length ? { mentions: people } : {}),
    ...(found.has(EVERYBODY) ? { mentionAll: true } : {}),
    ...(mentionGroups.length ? { mentionGroups } : {}),
  };
}

type Mentions = Pick<EventJson, 'mentions' | 'mentionAll' | 'mentionGroups'>;

/** Finds a message's existing mentions in its text, so that they are preserved in an edit. */
export function chosenIn(text: string, message: Mentions): Chosen[] {
  return findMentions(text, mentionedIn(message)).map(({ from, to, named }) => ({ id: named.id, from, to }));
}

/** Returns the mention targets of an event, with their names. */
export function mentionedIn(event: Mentions): Named[] {
  const people = (event.mentions ?? []).map(id => ({ id, name: nameOf(personOf(id).value), isOwn: id === me.value }));
  const everybody = event.mentionAll ? EVERYBODY_NAMED : [];
  return [...people, ...everybody, ...groupsOf(event)];
}
