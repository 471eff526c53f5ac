// Groups of people, the company's and those that people made themselves: they can be mentioned as people can.
import { signal } from '@preact/signals';
import type { CustomGroupJson, PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { Named } from '../model/mentions.ts';
import type { EventJson } from '../shared/news.ts';
import { namedList, readAll } from './colleagues/lists.ts';
import { me } from './session.ts';

/** Those of the company have no creator. */
export type Group = CustomGroupJson;

const known = signal<ReadonlyMap<string, Group>>(new Map());
/** Whether the reader is in a group, by its id; absent: nobody has asked yet. */
const own = signal<ReadonlyMap<string, boolean>>(new Map());
const asked = new Map<string, Promise<boolean>>();
/** Groups for which the list was read anew, as they may have been made just now. */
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

/** The company's groups: rules, scopes and retention go by these alone. */
export const readGroups = async (): Promise<Group[]> => (await readAllGroups()).filter(({ creator }) => !creator);

export const readMentionableGroups = async (): Promise<Group[]> => (await readAllGroups()).filter(isOffered);

/** The groups that are known by now, as texts name them. */
export const namedGroups = (): Named[] =>
  [...known.peek().values()].filter(isOffered).map(({ id = '', name = '' }) => ({ id, name }));

export const groupName = (id: string): string => known.value.get(id)?.name ?? '…';

export const groupSize = (id: string): number => known.peek().get(id)?.members ?? 0;

export const readGroupMembers = (group: string): Promise<PersonJson[]> =>
  readAll('ListGroupMembers', 'people', { group });

/** The groups that an event mentions. What is not known yet is asked for, and drawn anew. */
export function groupsOf({ mentionGroups = [] }: Pick<EventJson, 'mentionGroups'>): Named[] {
  for (const id of mentionGroups.filter(id => !known.value.has(id))) {
    void readAllGroups(!isReading && !missed.has(id)).catch(() => undefined);
    missed.add(id);
  }
  return mentionGroups
    .map(id => ({ id, name: known.value.get(id)?.name ?? '', isOwn: isOwnGroup(id) }))
    .filter(({ name }) => name);
}

function isOwnGroup(id: string): boolean {
  if (!own.value.has(id)) void askWhether(id);
  return own.value.get(id) ?? false;
}

/** Whether an event is said to the reader: by name, with everybody, or with a group. */
export async function isToReader(event: EventJson): Promise<boolean> {
  if (event.mentionAll || event.mentions?.includes(me.peek())) return true;
  return (await Promise.all((event.mentionGroups ?? []).map(askWhether))).includes(true);
}

function askWhether(group: string): Promise<boolean> {
  let answer = asked.get(group);
  if (!answer) {
    answer = readGroupMembers(group).then(
      people => people.some(({ id }) => id === me.peek()),
      () => false,
    );
    asked.set(group, answer);
    void answer.then(is => {
      own.value = new Map(own.peek()).set(group, is);
      // People come and go in custom groups at any time, and these are small enough to ask at each mention.
      const found = known.peek().get(group);
      if (!found || found.creator) asked.delete(group);
    });
  }
  return answer;
}
