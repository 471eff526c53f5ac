import type { VNode } from 'preact';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { pictureOf } from '../colleagues/pictures.ts';
import { availabilityOf } from '../people.tsx';
import { personOf, presenceOf } from '../session.ts';
import { t } from '../words.ts';
import { nameOf } from './name.ts';

const HUES = 8;

/**
 * Returns the user as whom an account's messages are shown. An import can hand a locked account's history to a user, who
 * gains no rights over it. Permissions and the auditors' pages therefore use the account itself.
 */
export const authorOf = (id = ''): string => personOf(id).value?.successor ?? id;

/** A bot's name is always marked, because its creator can choose any name, including a user's. */
export function PersonName({ id }: { id: string }): VNode {
  const person = personOf(id).value;
  return (
    <>
      {nameOf(person)}
      {person?.bot && (
        <>
          {' '}
          <span class="tag">{t('bot')}</span>
        </>
      )}
    </>
  );
}

/** The equivalent of `PersonName` for plain text, such as a notification. */
export const markedNameOf = (person: PersonJson | undefined): string =>
  person?.bot ? `${nameOf(person)} (${t('bot')})` : nameOf(person);

export function Outsider({ id }: { id: string }): VNode | null {
  return personOf(id).value?.zone === 'ZONE_OUTSIDE' ? <span class="tag outsider">{t('outsider')}</span> : null;
}

function initials(name: string): string {
  const words = name
    .replace(/@.*/, '')
    .split(/[\s._-]+/u)
    .filter(Boolean);
  const letters = words.length > 1 ? [words[0], words.at(-1)] : [words[0]];
  return letters.map(word => [...(word ?? '')][0] ?? '').join('');
}

export function Avatar({ id, size, presence }: { id: string; size?: 's' | 'l'; presence?: boolean }): VNode {
  const hue = Number.parseInt(id.slice(0, 4) || '0', 16) % HUES;
  const person = personOf(id).value;
  const picture = person?.face && pictureOf('people', id, person.face);
  return (
    <span class={`avatar hue-${hue} ${size ?? ''}`} aria-hidden="true">
      {picture ? <img src={picture} alt="" /> : initials(nameOf(person))}
      {presence && <PresenceDot id={id} />}
    </span>
  );
}

function PresenceDot({ id }: { id: string }): VNode | null {
  const { word } = availabilityOf(personOf(id).value, presenceOf(id).value?.availability);
  return word ? <span class={`dot ${word}`} /> : null;
}
