// Lists which users have confirmed reading a message, and which have not.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { AcknowledgementJson } from '../../gen/hansard/v1/acknowledgement_pb.ts';
import { csvOf } from '../../model/csv.ts';
import { matches } from '../../model/find.ts';
import { isWritable } from '../room/actions.ts';
import { messageOf } from '../room/open-room.ts';
import { loadPeople, personOf, request } from '../session.ts';
import { byName, nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { ListState, PeopleList } from './dialogs.tsx';
import { roomNameOf } from './places.ts';
import { readList, useMessageData } from './reading.ts';
import { fieldValueOf, whenOf } from './times.ts';

const FILTERS = ['ack-all', 'ack-missing', 'ack-confirmed'];
/** The maximum number of profiles that one call loads. */
const PAGE = 1000;

export function Roster({ room, seq, isOwn }: { room: string; seq: string; isOwn: boolean }): VNode {
  const [query, setQuery] = useState('');
  const [filter, setFilter] = useState('ack-all');
  const [outcome, setOutcome] = useState<{ isBusy?: true; isReminded?: true; fault?: string }>({});
  const read = () => readList<AcknowledgementJson>('ListAcknowledgements', 'people', { room, seq });
  const listed = useMessageData(room, seq, ['acknowledged'], read) ?? {};
  const all = listed.items;
  if (!all) return <ListState of={listed} />;

  const missing = all.filter(({ time }) => !time);
  const sections = Object.entries({ 'ack-missing': missing, 'ack-confirmed': all.filter(({ time }) => time) })
    .map(([title, people]) => ({ title, people: people.filter(item => matchesPerson(item, query)) }))
    .filter(({ title, people }) => people.length && (filter === 'ack-all' || filter === title));
  const fail = (error: unknown): void => setOutcome({ fault: messageOf(error) });
  const remind = (): void => {
    setOutcome({ isBusy: true });
    request('MessageService/RemindUnacknowledged', { room, seq }).then(() => setOutcome({ isReminded: true }), fail);
  };
  return (
    <>
      <p role="status">
        {t('ack-progress', { done: all.length - missing.length, all: all.length })}{' '}
        {outcome.isReminded && t('ack-reminded')}
      </p>
      <div class="beside">
        {isOwn && missing.some(item => !departureOf(item)) && isWritable(room) && (
          <button type="button" class="button" disabled={outcome.isBusy} onClick={remind}>
            {t('ack-remind')}
          </button>
        )}
        <button type="button" class="button" onClick={() => void saveRoster(room, seq, all).catch(fail)}>
          {t('ack-save')}
        </button>
      </div>
      <ListState of={{ ...listed, ...outcome }} />
      <fieldset class="segments" aria-label={t('ack-filter')}>
        {FILTERS.map(choice => (
          <label key={choice}>
            <input type="radio" name="roster" checked={filter === choice} onChange={() => setFilter(choice)} />
            <span>{t(choice)}</span>
          </label>
        ))}
      </fieldset>
      <input
        type="search"
        aria-label={t('ack-find')}
        placeholder={t('ack-find')}
        onInput={event => setQuery(event.currentTarget.value)}
      />
      <div class="roster" tabIndex={0}>
        {sections.map(({ title, people }) => (
          <section key={title} aria-label={t(title)}>
            <h3>
              {t(title)} · {people.length}
            </h3>
            <PeopleList people={people.map(item => ({ id: item.person ?? '', note: noteOf(item) }))} />
          </section>
        ))}
        {!sections.length && <p class="quiet">{t('nothing-found')}</p>}
      </div>
    </>
  );
}

/** Why a user can no longer confirm; empty if they can, or already have. */
function departureOf({ left, deactivated }: AcknowledgementJson): string {
  if (left) return t('ack-left');
  return deactivated ? t('ack-deactivated') : '';
}

function noteOf(item: AcknowledgementJson): string {
  return item.time ? whenOf(item.time) : departureOf(item);
}

function matchesPerson({ person: id = '' }: AcknowledgementJson, query: string): boolean {
  const person = personOf(id).value;
  return matches([nameOf(person), person?.office, person?.department].join(' '), query);
}

async function saveRoster(room: string, seq: string, all: AcknowledgementJson[]): Promise<void> {
  for (let at = 0; at < all.length; at += PAGE)
    await loadPeople(all.slice(at, at + PAGE).map(({ person = '' }) => person));
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const head = [
    t('profile-name'),
    t('email'),
    t('profile-office'),
    t('department'),
    t('ack-confirmed'),
    t('ack-time', { zone }),
  ];
  const rows = all
    .map(item => ({ ...personOf(item.person ?? '').peek(), time: item.time, departure: departureOf(item) }))
    .sort(byName)
    .map(item => {
      const { email = '', office = '', department = '', time = '' } = item;
      return [
        nameOf(item),
        email,
        office,
        department,
        item.departure ? `${t('no')} (${item.departure})` : t(time ? 'yes' : 'no'),
        time && fieldValueOf(time).replace('T', ' '),
      ];
    });
  const { save } = await import('../files/opened.ts');
  const file = new Blob([csvOf([head, ...rows], navigator.language)], { type: 'text/csv' });
  save(file, `${t('ack-confirmed')} ${roomNameOf(room)} ${seq}.csv`);
}
