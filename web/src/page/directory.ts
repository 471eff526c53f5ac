// Finds users and public rooms by name.
import { useEffect, useState } from 'preact/hooks';
import type { FindPeopleResponseJson, PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { ListRoomsResponseJson, RoomFilterJson, RoomJson } from '../gen/hansard/v1/room_pb.ts';
import { matches } from '../model/find.ts';
import { readAll } from './colleagues/lists.ts';
import { remembered } from './remembered.ts';
import { hasAccounts } from './server.ts';
import { call, learnPeople, me, personOf, rooms } from './session.ts';
import { byName, nameOf } from './ui/name.ts';

const PAGE = 1000;
const MOST_PAGES = 20;

export async function readEverybody(): Promise<PersonJson[]> {
  const all = await readAll<PersonJson>('ListPeople', 'people');
  learnPeople(all);
  return all.sort(byName);
}

export const everybody = remembered(readEverybody);

export async function roomsBy(filter: RoomFilterJson): Promise<RoomJson[]> {
  const all: RoomJson[] = [];
  let pageToken = '';
  for (let page = 0; page < MOST_PAGES; page++) {
    const answer = await call<ListRoomsResponseJson>('RoomService/ListRooms', { filter, pageSize: PAGE, pageToken });
    all.push(...(answer.rooms ?? []));
    pageToken = answer.nextPageToken ?? '';
    if (!pageToken) break;
  }
  return all;
}

export const publicRooms = remembered(() => roomsBy('ROOM_FILTER_PUBLIC'));

/** Returns the rooms that the user has left and may rejoin. */
export const invitedRooms = (): Promise<RoomJson[]> => roomsBy('ROOM_FILTER_INVITED');

/**
 * Finds users. The server searches names, user names and e-mail addresses. If it finds none, or is too old to search,
 * the list of all users is filtered by name, job title and office.
 */
export async function findPeople(words: string, most = 50): Promise<PersonJson[]> {
  if (hasAccounts.peek() && words.trim()) {
    const found = await call<FindPeopleResponseJson>('PersonService/FindPeople', { query: words, pageSize: most });
    learnPeople(found.people ?? []);
    // A user who has no name yet is found only by their token's subject, in the fallback below.
    if (found.people?.length) return found.people;
  }
  return (await everybody()).filter(person => fits(person, words)).slice(0, most);
}

/** Sorts the current user last, because a user who types their own name probably means a namesake. */
export const readerLast = (a: PersonJson, b: PersonJson): number =>
  Number(a.id === me.peek()) - Number(b.id === me.peek());

function fits(person: PersonJson, words: string): boolean {
  return matches([nameOf(person), person.title, person.office].filter(Boolean).join(' '), words);
}

/**
 * Returns the users that match the typed query, sorted by name. While a search is pending, earlier results are filtered
 * by the new query, so that Enter cannot pick a user who no longer matches.
 */
export function useFoundPeople(words: string, most: number): PersonJson[] {
  const [found, setFound] = useState({ words, people: [] as PersonJson[] });
  useEffect(() => {
    let isWanted = true;
    findPeople(words, most).then(
      people => isWanted && setFound({ words, people: people.sort(byName) }),
      () => undefined,
    );
    return () => {
      isWanted = false;
    };
  }, [words]);
  if (found.words === words) return found.people;
  // Group DMs are matched immediately, so include their members while the search is pending.
  const ids = [...found.people.map(({ id = '' }) => id), ...rooms.peek().flatMap(({ peers = [] }) => peers)];
  return [...new Set(ids)]
    .flatMap(id => personOf(id).peek() ?? [])
    .filter(person => fits(person, words))
    .slice(0, most);
}
