// Finding people by their names, and public rooms by theirs.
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

/** Rooms that the reader has left, and may come back to. */
export const invitedRooms = (): Promise<RoomJson[]> => roomsBy('ROOM_FILTER_INVITED');

/** The server looks through names, user names and e-mail addresses; whom that does not find, by what they do and where. An older one gives all
 * people. */
export async function findPeople(words: string, most = 50): Promise<PersonJson[]> {
  if (hasAccounts.peek() && words.trim()) {
    const found = await call<FindPeopleResponseJson>('PersonService/FindPeople', { query: words, pageSize: most });
    learnPeople(found.people ?? []);
    // Who has no name yet is found by their token's subject alone.
    if (found.people?.length) return found.people;
  }
  return (await everybody()).filter(person => fits(person, words)).slice(0, most);
}

/** Who types their own name may mean a namesake, who therefore comes first. */
export const readerLast = (a: PersonJson, b: PersonJson): number =>
  Number(a.id === me.peek()) - Number(b.id === me.peek());

function fits(person: PersonJson, words: string): boolean {
  return matches([nameOf(person), person.title, person.office].filter(Boolean).join(' '), words);
}

/** The people for what somebody is typing, by name. Enter may come before the answer, and must not take somebody who was found for earlier words. */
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
  // Group talks are found at once, and must not stand there without their people meanwhile.
  const ids = [...found.people.map(({ id = '' }) => id), ...rooms.peek().flatMap(({ peers = [] }) => peers)];
  return [...new Set(ids)]
    .flatMap(id => personOf(id).peek() ?? [])
    .filter(person => fits(person, words))
    .slice(0, most);
}
