// Who is in a room, for mentions: the first thousand, which is all of most rooms.
import type { ListMembersResponseJson } from '../../gen/hansard/v1/room_pb.ts';
import { type Chosen, EVERYBODY, findMentions, meantBy, NAMES_OF_EVERYBODY, type Named } from '../../model/mentions.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import type { EventJson } from '../../shared/news.ts';
import { groupsOf, namedGroups, readGroups } from '../groups.ts';
import { canTalk } from '../server.ts';
import { call, me, meet, personOf, roomOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';

const PAGE = 1000;
/** As a message takes them. */
const MOST_PEOPLE = 50;
const MOST_GROUPS = 10;
const EVERYBODY_NAMED = NAMES_OF_EVERYBODY.map(name => ({ id: EVERYBODY, name, isOwn: true }));
const known = new Map<string, { count: number; ids: string[] }>();

/** Reads them, and the groups that there are, when somebody begins to write; comes back at once afterwards. */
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

/** Whether somebody is known not to be in the room. */
export function isNonMember(room: string, person: string): boolean {
  const ids = known.get(room)?.ids;
  return ids !== undefined && ids.length === roomOf(room).peek()?.members && !ids.includes(person);
}

/** All names that mention somebody when they are typed in full. */
export function mentionableIn(room: string): Named[] {
  const groups = namedGroups();
  // A group of the company keeps its name.
  const everybody = EVERYBODY_NAMED.filter(
    ({ name }) => name === EVERYBODY || !groups.some(group => group.name.toLowerCase() === name),
  );
  return [...membersOf(room), ...everybody, ...groups];
}

/** The fields of a message that say whom it mentions: in its text, and whom it answers. */
export function mentionsIn(
  room: string,
  text: string,
  chosen: readonly Chosen[],
  answered: string,
): { mentions?: string[]; mentionAll?: true; mentionGroups?: string[] } {
  // The reply itself has mentioned them.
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

/** Where the names of those whom a message mentions stand in its text: they are meant when it is changed, too. */
export function chosenIn(text: string, message: Mentions): Chosen[] {
  return findMentions(text, mentionedIn(message)).map(({ from, to, named }) => ({ id: named.id, from, to }));
}

/** Whom an event mentions, by the names that stand in its text. */
export function mentionedIn(event: Mentions): Named[] {
  const people = (event.mentions ?? []).map(id => ({ id, name: nameOf(personOf(id).value), isOwn: id === me.value }));
  const everybody = event.mentionAll ? EVERYBODY_NAMED : [];
  return [...people, ...everybody, ...groupsOf(event)];
}
