// A single line for consecutive joins and invitations.

import type { VNode } from 'preact';
import type { EventJson } from '../../shared/messages.ts';
import { personOf } from '../session.ts';
import { markedNameOf } from '../ui/avatar.tsx';
import { language, t } from '../words.ts';
import { PeopleList, showDialog } from './dialogs.tsx';
import { whenOf } from './times.ts';

const MAX_NAMED = 4;

const newcomerOf = ({ kind, person = '', sender = '' }: EventJson): string => (kind === 'invited' ? person : sender);

export function namesIn(events: readonly EventJson[]): string {
  const named = events.length > MAX_NAMED ? events.slice(0, MAX_NAMED - 1) : events;
  const names = named.map(event => markedNameOf(personOf(newcomerOf(event)).value));
  if (named !== events) names.push(t('arrivals-others', { others: events.length - named.length }));
  return new Intl.ListFormat(language()).format(names);
}

export function Arrivals({ events }: { events: readonly EventJson[] }): VNode {
  const byInviter = [...Map.groupBy(events, ({ kind, sender = '' }) => kind === 'invited' && sender)];
  const sentences = byInviter.map(([inviter, events]) =>
    inviter
      ? t('event-invited', { who: markedNameOf(personOf(inviter).value), whom: namesIn(events) })
      : t(inviter === '' ? 'arrivals-added' : 'arrivals-joined', { who: namesIn(events), people: events.length }),
  );
  const showAll = (): void => {
    const people = events.map(event => ({ id: newcomerOf(event), note: whenOf(event.time) }));
    showDialog(t('arrivals-title'), <PeopleList people={people} />);
  };
  return (
    <>
      {sentences.join(' · ')}{' '}
      {byInviter.some(([, { length }]) => length > MAX_NAMED) && (
        <button type="button" class="link" tabIndex={-1} onClick={showAll}>
          {t('arrivals-all')}
        </button>
      )}
    </>
  );
}
