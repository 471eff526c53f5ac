import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { handleOf } from '../../model/person-name.ts';

/** Bidirectional control characters, which could make a name look like another name. */
const BIDI_CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;

export const stripBidi = (name: string): string => name.replace(BIDI_CONTROLS, '');

/** Returns a user's display name, or a non-breaking space until it is known. */
export function nameOf(person: PersonJson | undefined): string {
  return stripBidi(person?.name || handleOf(person)) || '\u00a0';
}

/** Returns the details that distinguish users with the same name. */
export function detailsOf({ title, office, userName }: PersonJson = {}): string {
  return [title, office].filter(Boolean).join(' · ') || userName || '';
}

/** Whether this is a locked account that only names an author of imported history. */
export const isImported = ({ issuer }: PersonJson): boolean => !!issuer?.startsWith('import:');

export const byName = (a: PersonJson, b: PersonJson): number => nameOf(a).localeCompare(nameOf(b));
