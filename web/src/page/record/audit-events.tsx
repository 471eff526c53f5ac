// Lists audit events, such as audited accesses, legal holds and erasures, with their reasons.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListDeedsResponseJson, RecordDeedJson } from '../../gen/hansard/v1/audit_pb.ts';
import { withNames, withoutRepeats } from '../../model/audit-events.ts';
import { showError } from '../room/actions.ts';
import { call, personOf } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { roomName, useRoomNames } from './extent.tsx';
import { Head } from './head.tsx';
import { prefetchPeople } from './pages.ts';
import { zonedMoment } from './zoned.ts';

const PAGE = 100;
/** The maximum number of pages that one load reads to find an event. A page may be empty without being the last. */
const MAX_PAGES = 10;

function nameOfPerson(id: string): string | undefined {
  const person = personOf(id).value;
  return person && nameOf(person);
}

export function AuditEvents(): VNode {
  const [events, setEvents] = useState<RecordDeedJson[]>();
  const [next, setNext] = useState('');
  const [caseFilter, setCaseFilter] = useState('');
  const read = async (from: string): Promise<void> => {
    const found: RecordDeedJson[] = [];
    let pageToken = from;
    for (let page = 0; page < MAX_PAGES && (!page || (pageToken && !found.length)); page++) {
      const body = { case: caseFilter, pageSize: PAGE, pageToken };
      const response = await call<ListDeedsResponseJson>('AuditService/ListDeeds', body);
      found.push(...(response.deeds ?? []));
      pageToken = response.nextPageToken ?? '';
    }
    prefetchPeople(found.map(({ person }) => person));
    setEvents(before => (from ? [...(before ?? []), ...found] : found));
    setNext(pageToken);
  };
  useEffect(() => {
    const timer = setTimeout(() => void read('').catch(showError), events ? 300 : 0);
    return () => clearTimeout(timer);
  }, [caseFilter]);
  useRoomNames([...new Set(events?.flatMap(({ room }) => room || []))]);
  if (!events) return <Loading />;
  return (
    <>
      <Head text={t('looks-text')}>
        <input
          type="search"
          class="narrow"
          aria-label={t('only-case')}
          placeholder={t('only-case')}
          value={caseFilter}
          onInput={event => setCaseFilter(event.currentTarget.value.trim())}
        />
      </Head>
      <ul class="lines">
        {withoutRepeats(events).map(
          ({ index, time = '', kind = '', person = '', case: number, reason, room, what = '' }) => (
            <li key={index}>
              <Avatar id={person} />
              <div>
                <strong>
                  <PersonName id={person} />
                </strong>{' '}
                {t('deed', { kind: what.startsWith('export of ') ? 'export' : kind })}
                <small>
                  {[number, reason, withNames(what, nameOfPerson)].filter(Boolean).join(' · ')}
                  {room && (
                    <span title={room}>
                      {' · '}
                      {roomName(room)}
                    </span>
                  )}
                </small>
              </div>
              <time dateTime={time}>{zonedMoment(Date.parse(time))}</time>
            </li>
          ),
        )}
      </ul>
      {!events.length && <Empty title={t('nothing-found')} />}
      {next && (
        <button type="button" class="button" onClick={() => void read(next).catch(showError)}>
          {t('older')}
        </button>
      )}
    </>
  );
}
