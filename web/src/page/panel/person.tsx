import { MessageSquare } from 'lucide';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { dayAndTimeOf } from '../../model/time.ts';
import { OwnAvatar, RemoveAvatar } from '../colleagues/lazy.ts';
import { canWriteTo, openDirect } from '../palette.tsx';
import { availabilityOf, describeStatus, useLocalTime } from '../people.tsx';
import { hasLevel3, isOperator } from '../server.ts';
import { me, personOf, presenceOf, rereadPerson } from '../session.ts';
import { Avatar, authorOf, Outsider, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf, stripBidi } from '../ui/name.ts';
import { t } from '../words.ts';

export function PersonCard({ id: account }: { id: string }): VNode {
  const id = authorOf(account);
  useEffect(() => rereadPerson(id), [id]);
  const person = personOf(id).value;
  const { word, until, note } = availabilityOf(person, presenceOf(id).value?.availability);
  const status = describeStatus(person);
  const time = useLocalTime(person?.timeZone ?? '');
  const facts: [string, string | undefined][] = [
    [t('profile-organisation'), stripBidi(person?.organisation ?? '')],
    [t('profile-sponsor'), person?.sponsor && nameOf(personOf(person.sponsor).value)],
    [t('profile-office'), person?.office],
    [t('department'), person?.department],
    [t('email'), person?.email],
    [t('their-time'), time],
  ];
  return (
    <div class="person-card">
      {id === me.value && hasLevel3.value ? <OwnAvatar /> : <Avatar id={id} size="l" />}
      <h3>
        <PersonName id={id} /> <Outsider id={id} />
      </h3>
      {person?.invitationPending && <p class="quiet">{t('invitation-pending')}</p>}
      {person?.title && <p class="quiet">{person.title}</p>}
      {status && <p>{status}</p>}
      {word && (
        <p>
          <span class={`dot ${word}`} /> {until ? t('until', { word: t(word), time: dayAndTimeOf(until) }) : t(word)}
        </p>
      )}
      {note && <p class="quiet">{note}</p>}
      <dl class="facts">
        {facts
          .filter(([, text]) => text)
          .map(([name, text]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
      </dl>
      {canWriteTo(id) && !person?.inactive && (
        <button type="button" class="button primary" onClick={() => openDirect(id)}>
          <Icon of={MessageSquare} size={16} /> {t(id === me.value ? 'notes-to-self' : 'write')}
        </button>
      )}
      {id !== me.value && isOperator.value && person?.face && <RemoveAvatar id={id} />}
    </div>
  );
}
