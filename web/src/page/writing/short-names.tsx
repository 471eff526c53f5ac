// Resolves short names such as `@bob` to users, and asks the writer if a name is ambiguous.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { matches } from '../../model/find.ts';
import { hasName, isNameAt, type Replacement, type ShortName, shortNamesIn } from '../../model/typed-names.ts';
import { findPeople } from '../directory.ts';
import type { DraftContent } from '../drafts.ts';
import { hasMembers, isNonMember, membersOf, mentionableIn, readMembers } from '../room/members.ts';
import { link, me, personOf, roomOf } from '../session.ts';
import { byName, detailsOf, nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { DialogForm } from './dialogs.tsx';

/** Each short name costs a directory search, and a pasted text may contain hundreds. */
const MAX_LOOKUPS = 10;
const MAX_OFFERED = 8;
/** If the directory search takes longer than this, only the room's known members are candidates. */
const LOOKUP_TIMEOUT_MS = 2000;

export interface Guess extends ShortName {
  candidates: PersonJson[];
  /** Set if exactly one member of the room has this name. */
  certain: PersonJson | undefined;
}

/** Returns the users whose full name is at this position, or otherwise those who have its first word as a name. */
function peopleNamed(text: string, { word, from }: ShortName, people: PersonJson[]): PersonJson[] {
  const inFull = people.filter(person => nameOf(person).length > word.length && isNameAt(text, from, nameOf(person)));
  return inFull.length ? inFull : people.filter(person => hasName(person, word));
}

/** Finds candidates for each short name, among the room's members and `others`. */
export function guessNames(room: string, writing: DraftContent, others: PersonJson[] = []): Guess[] {
  const ids = new Set([...membersOf(room), ...others].map(({ id = '' }) => id));
  const people = [...ids]
    .flatMap(id => personOf(id).peek() ?? [])
    .filter(person => person.id !== me.peek() && !person.inactive);
  const isHere = ({ id = '' }: PersonJson): boolean => !isNonMember(room, id);
  return shortNamesIn(writing, mentionableIn(room)).map(name => {
    const matched = peopleNamed(writing.text, name, people);
    const here = matched.filter(isHere);
    const candidates = (matched.length ? matched : people.filter(person => matches(nameOf(person), name.word)))
      .sort((a, b) => Number(isHere(b)) - Number(isHere(a)) || byName(a, b))
      .slice(0, MAX_OFFERED);
    return { ...name, candidates, certain: here.length === 1 ? here[0] : undefined };
  });
}

/** Searches the directory for more candidates. Usually the members are enough, and sending is not delayed. */
export async function lookUpNames(room: string, writing: DraftContent): Promise<PersonJson[]> {
  const timeout = new Promise<[]>(resolve => setTimeout(resolve, LOOKUP_TIMEOUT_MS, []));
  // A pasted text can be sent before the members have arrived.
  if (!hasMembers(room) && link.peek() === 'up')
    await Promise.race([readMembers(room).catch(() => undefined), timeout]);
  const knowsAll = hasMembers(room) && membersOf(room).length === roomOf(room).peek()?.members;
  const words = guessNames(room, writing)
    // A following capitalised word may be the surname of a user who is not in the room.
    .filter(({ certain, to }) => !certain || !knowsAll || /^ \p{Lu}/u.test(writing.text.slice(to)))
    .map(({ word }) => word);
  if (!words.length) return [];
  const reading = Promise.all([findAll(words), readMembers(room)]).then(([found]) => found);
  return Promise.race([reading.catch(() => []), timeout]);
}

async function findAll(words: string[]): Promise<PersonJson[]> {
  const found = await Promise.all([...new Set(words)].slice(0, MAX_LOOKUPS).map(word => findPeople(word)));
  return [...new Map(found.flat().map(person => [person.id, person])).values()];
}

/**
 * Returns the users that `/invite` names, or none if any name is ambiguous, since an invitee gains access immediately.
 */
export async function inviteesIn(writing: DraftContent): Promise<string[]> {
  const names = shortNamesIn(writing, []);
  const people = (await findAll(names.map(({ word }) => word))).filter(({ inactive }) => !inactive);
  const matched = names.map(name => peopleNamed(writing.text, name, people));
  if (matched.some(({ length }) => length !== 1)) return [];
  return [...new Set([...(writing.chosen ?? []), ...matched.flat()].map(({ id = '' }) => id))];
}

/** Replaces a short name with the user's full name, so that readers see who is meant. */
export function mentionOf(text: string, { from, to }: ShortName, person?: PersonJson): Replacement[] {
  if (!person?.id) return [];
  const name = nameOf(person);
  return [{ from, to: isNameAt(text, from, name) ? from + 1 + name.length : to, text: `@${name}`, person: person.id }];
}

interface Props {
  room: string;
  guesses: Guess[];
  onChoose: (choices: ReadonlyMap<Guess, PersonJson | undefined>) => void;
}

export function AmbiguousNamesForm({ room, guesses, onChoose }: Props): VNode {
  const [choices] = useState(new Map<Guess, PersonJson | undefined>());
  const ambiguous = guesses.filter(({ candidates }) => candidates.length).slice(0, MAX_LOOKUPS);
  const unknown = new Set(guesses.filter(guess => !ambiguous.includes(guess)).map(({ word }) => `@${word}`));
  const choice = (guess: Guess, person?: PersonJson): VNode => (
    <label class="choice-line">
      <input
        type="radio"
        name={`at${guess.from}`}
        autofocus={guess === ambiguous[0] && person === guess.candidates[0]}
        onChange={() => choices.set(guess, person)}
      />
      <span>
        {person ? nameOf(person) : t('meant-nobody')}
        <small>
          {[person?.id && isNonMember(room, person.id) && t('not-in-room'), detailsOf(person)]
            .filter(Boolean)
            .join(' · ')}
        </small>
      </span>
    </label>
  );
  return (
    <DialogForm
      action={t('send')}
      submit={() => (choices.size < ambiguous.length ? t('meant-choose') : void onChoose(choices))}
    >
      {ambiguous.map(guess => (
        <fieldset key={guess.from}>
          <legend>{t('meant-who', { name: guess.word })}</legend>
          {guess.candidates.map(person => choice(guess, person))}
          {choice(guess)}
        </fieldset>
      ))}
      {unknown.size > 0 && <p>{t('meant-unknown', { names: [...unknown].join(', ') })}</p>}
    </DialogForm>
  );
}
