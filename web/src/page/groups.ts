// User groups, both company groups and custom groups. They can be mentioned like users.
import { signal } from '@preact/signals';
import type { CustomGroupJson, PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { MentionTarget } from '../model/mentions.ts';
import type { EventJson } from '../shared/messages.ts';
import { namedList, readAll } from './colleagues/lists.ts';
import { me } from './session.ts';

/** Company groups have no creator. */
export type Group = CustomGroupJson;

const known = signal<ReadonlyMap<string, Group>>(new Map());
/** Whether the current user is a member, by group id. Absent until checked. */
const memberships = signal<ReadonlyMap<string, boolean>>(new Map());
const membershipChecks = new Map<string, Promise<boolean>>();
/** Unknown group ids that already triggered a reload of the list, in case they had just been created. */
const missed = new Set<string>();
let isReading = false;

export const readAllGroups = namedList(async () => {
  isReading = true;
  // Earlier releases have no custom groups.
  const lists = [readAll<Group>('ListGroups', 'groups'), readAll<Group>('ListCustomGroups', 'groups').catch(() => [])];
  try {
    const all = (await Promise.all(lists)).flat();
    known.value = new Map(all.map(group => [group.id ?? '', group]));
    return all;
  } finally {
    isReading = false;
  }
});

const isOffered = (group: Group): boolean => !group.shadowed;

/** Returns the company groups, the only groups that the policy, scopes and retention can refer to. */
export const readGroups = async (): Promise<Group[]> => (await readAllGroups()).filter(({ creator }) => !creator);

export const readMentionableGroups = async (): Promise<Group[]> => (await readAllGroups()).filter(isOffered);

/** Returns the groups loaded so far, as mention targets. */
export const namedGroups = (): MentionTarget[] =>
  [...known.peek().values()].filter(isOffered).map(({ id = '', name = '' }) => ({ id, name }));

export const groupName = (id: string): string => known.value.get(id)?.name ?? '…';

export const groupSize = (id: string): number => known.peek().get(id)?.members ?? 0;

export const readGroupMembers = (group: string): Promise<PersonJson[]> =>
  readAll('ListGroupMembers', 'people', { group });

/** Returns the groups that an event mentions. Unknown groups are loaded, which re-renders the caller. */
export function groupsOf({ mentionGroups = [] }: Pick<EventJson, 'mentionGroups'>): MentionTarget[] {
  for (const id of mentionGroups.filter(id => !known.value.has(id))) {
    void readAllGroups(!isReading && !missed.has(id)).catch(() => undefined);
    missed.add(id);
  }
  return mentionGroups
    .map(id => ({ id, name: known.value.get(id)?.name ?? '', isOwn: isOwnGroup(id) }))
    .filter(({ name }) => name);
}

function isOwnGroup(id: string): boolean {
  if (!memberships.value.has(id)) void checkMembership(id);
  return memberships.value.get(id) ?? false;
}

/** Whether an event mentions the current user, directly, through a group, or by mentioning everyone. */
export async function mentionsCurrentUser(event: EventJson): Promise<boolean> {
  if (event.mentionAll || event.mentions?.includes(me.peek())) return true;
  return (await Promise.all((event.mentionGroups ?? []).map(checkMembership))).includes(true);
}

function checkMembership(group: string): Promise<boolean> {
  let check = membershipChecks.get(group);
  if (!check) {
    check = readGroupMembers(group).then(
      people => people.some(({ id }) => id === me.peek()),
      () => false,
    );
    membershipChecks.set(group, check);
    void check.then(isMember => {
      memberships.value = new Map(memberships.peek()).set(group, isMember);
      // Do not cache custom groups: their members change at any time, and they are small enough to check on each
      // mention.
      const found = known.peek().get(group);
      if (!found || found.creator) membershipChecks.delete(group);
    });
  }
  return check;
}
