import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';

/** Marks that turn the direction of writing: with one of them a name reads as another one. */
const TURNING = /[\u202a-\u202e\u2066-\u2069]/g;

export const seen = (name: string): string => name.replace(TURNING, '');

/** What a person is called; a blank until it is known. */
export function nameOf(person: PersonJson | undefined): string {
  return seen(person?.name || person?.userName || person?.subject || '') || '\u00a0';
}

/** What tells two people of one name apart. */
export function whatOf({ title, office, userName }: PersonJson = {}): string {
  return [title, office].filter(Boolean).join(' · ') || userName || '';
}

export const byName = (a: PersonJson, b: PersonJson): number => nameOf(a).localeCompare(nameOf(b));
