import { personOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';

export const MAX_NAMES = 5;

/** Formats the names of the first few users as a list in the current language. */
export const namesOf = (people: readonly string[] = []): string =>
  new Intl.ListFormat(document.documentElement.lang).format(
    people.slice(0, MAX_NAMES).map(id => nameOf(personOf(id).value)),
  );
