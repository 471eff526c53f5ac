// Finds users and public rooms by name.
import { useEffect, useState } from 'preact/hooks';
import type { FindPeopleResponseJson, PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { RoomFilterJson, RoomJson } from '../gen/hansard/v1/room_pb.ts';
import { matches } from '../model/find.ts';
import { cachedList } from './cached-list.ts';
import { readAll } from './colleagues/lists.ts';
import { readPages } from './paging.ts';
import { hasAccounts } from './server.ts';
import { cachePeople, call, me, personOf, rooms } from './session.ts';
import { byName, isImported, nameOf } from './ui/name.ts';

const PAGE = 1000;

export async function loadAllPeople(): Promise<PersonJson[]> {
  const all = await readAll<PersonJson>('ListPeople', 'people');
  cachePeople(all);
  return all.sort(byName);
}

let cachedPeople = cachedList(loadAllPeople);

export const allPeople = (): Promise<PersonJson[]> => cachedPeople();

/** Discards the cached list of users, because accounts were created. */
export function forgetPeople(): void {
  cachedPeople = cachedList(loadAllPeople);
}

export const roomsBy = (filter: RoomFilterJson): Promise<RoomJson[]> =>
  readPages('RoomService/ListRooms', 'rooms', { filter, pageSize: PAGE });

export const publicRooms = cachedList(() => roomsBy('ROOM_FILTER_PUBLIC'));

/** Returns the rooms that the user has left and may rejoin. */
export const invitedRooms = (): Promise<RoomJson[]> => roomsBy('ROOM_FILTER_INVITED');

/**
 * Finds users. The server searches names, user names and e-mail addresses. If it finds none, or is too old to search,
 * the list of all users is filtered by name, job title and office. Operators and records officers can include
 * the locked accounts of imports.
 */
export async function findPeople(query: string, limit = 50, withImported = false): Promise<PersonJson[]> {
  const isWanted = (person: PersonJson): boolean => withImported || !isImported(person);
  if (hasAccounts.peek() && query.trim()) {
    const found = await searchPeople(query, limit);
    cachePeople(found);
    // A user who has no name yet is found only by their token's subject, in the fallback below.
    if (found.some(isWanted)) return found.filter(isWanted);
  }
  return (await allPeople()).filter(person => isWanted(person) && matchesPerson(person, query)).slice(0, limit);
}

async function searchPeople(query: string, limit: number): Promise<PersonJson[]> {
  const found: PersonJson[] = [];
  let pageToken = '';
  // Short lists, such as completions, make a single call.
  for (let asked = 0; asked < limit && (!asked || pageToken); asked += PAGE) {
    const pageSize = Math.min(PAGE, limit - asked);
    const page = await call<FindPeopleResponseJson>('PersonService/FindPeople', { query, pageSize, pageToken });
    found.push(...(page.people ?? []));
    pageToken = page.nextPageToken ?? '';
  }
  return found;
}

/** Sorts the current user last, because a user who types their own name probably means a namesake. */
export const selfLast = (a: PersonJson, b: PersonJson): number =>
  Number(a.id === me.peek()) - Number(b.id === me.peek());

function matchesPerson(person: PersonJson, query: string): boolean {
  return matches([nameOf(person), person.title, person.office].filter(Boolean).join(' '), query);
}

/**
 * Returns the users that match the typed query, sorted by name. While a search is pending, earlier results are filtered
 * by the new query, so that Enter cannot pick a user who no longer matches.
 */
export function useFoundPeople(query: string, limit: number, withImported = false): PersonJson[] {
  const [found, setFound] = useState({ words: query, people: [] as PersonJson[] });
  useEffect(() => {
    let isCurrent = true;
    findPeople(query, limit, withImported).then(
      people => isCurrent && setFound({ words: query, people: people.sort(byName) }),
      () => undefined,
    );
    return () => {
      isCurrent = false;
    };
  }, [query]);
  if (found.words === query) return found.people;
  // Group DMs are matched immediately, so include their members while the search is pending.
  const ids = [...found.people.map(({ id = '' }) => id), ...rooms.peek().flatMap(({ peers = [] }) => peers)];
  return [...new Set(ids)]
    .flatMap(id => personOf(id).peek() ?? [])
    .filter(person => matchesPerson(person, query))
    .slice(0, limit);
}
