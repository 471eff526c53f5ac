// Shows which users could read a message, by their names at that time, and when a held message was written.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ListTalkResponseJson, LookJson, NameChangeJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { EventJson } from '../../shared/messages.ts';
import { showError } from '../room/actions.ts';
import { call, personOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { zonedMoment } from './zoned.ts';

interface Reader {
  id: string;
  /** Undefined if the user has never had a name. */
  name: string | undefined;
}

interface Found {
  readers: Reader[];
  /** The number of readers beyond those listed. */
  more: number;
}

async function namesOf(people: string[]): Promise<NameChangeJson[]> {
  const all: NameChangeJson[] = [];
  let pageToken = '';
  do {
    type Page = { names?: NameChangeJson[]; nextPageToken?: string };
    const page: Page = await call('AuditService/ListNames', { people, pageToken });
    all.push(...(page.names ?? []));
    pageToken = page.nextPageToken ?? '';
  } while (pageToken);
  return all;
}

async function read(look: LookJson, room: string, { seq = '0', time = '', sender }: EventJson): Promise<Found> {
  const body = { look, room, beforeSeq: String(Number(seq) + 1), pageSize: 1, at: time, withPeople: true };
  const { people = [], peopleCount = '0' } = await call<ListTalkResponseJson>('AuditService/ListTalk', body);
  const ids = people.map(({ person = '' }) => person).filter(id => id !== sender);
  const names = Map.groupBy(await namesOf(ids), ({ person }) => person);
  const nameThen = (id: string): string | undefined => {
    const all = names.get(id) ?? [];
    // If the user had no name at that time, use their first name change, as exports do.
    return (all.findLast(change => Date.parse(change.time ?? '') <= Date.parse(time)) ?? all[0])?.name;
  };
  return { readers: ids.map(id => ({ id, name: nameThen(id) })), more: Number(peopleCount) - people.length };
}

/** Loads only on a click, because it is a separate audited access. */
export function Readers({ look, room, event }: { look: LookJson; room: string; event: EventJson }): VNode | null {
  const [found, setFound] = useState<Found>();
  if (event.kind === 'scheduled' || event.kind === 'draft') return null;
  if (!found) {
    return (
      <button type="button" class="link" onClick={() => void read(look, room, event).then(setFound, showError)}>
        {t('readers')}
      </button>
    );
  }
  return (
    <ul class="readers" aria-label={t('readers')}>
      <li>{t('readers-were', { people: found.readers.length + found.more })}</li>
      {found.readers.map(({ id, name }) => (
        <li key={id}>
          <bdi>{name ?? nameOf(personOf(id).value)}</bdi> <code>{id}</code>
        </li>
      ))}
      {found.more > 0 && <li>{t('more-then', { people: found.more })}</li>}
    </ul>
  );
}

/**
 * Shows when a held or recovered message was written. Its entry has the time of its release, which may be days later.
 * An imported message is shown at its original time, so this shows when it was recorded instead.
 */
export function Released({ event }: { event: EventJson }): VNode | null {
  const { written, recovered, releasedBy = '', imported, time = '' } = event;
  if (imported) {
    const { importNumber = '', sourceAuthor = '' } = imported;
    const args = { time: zonedMoment(Date.parse(time)), number: importNumber, author: sourceAuthor || '–' };
    return <p class="released">{t('audit-imported', args)}</p>;
  }
  if (!written) return null;
  if (recovered) return <p class="released">{t('audit-recovered', { time: zonedMoment(Date.parse(written)) })}</p>;
  return (
    <p class="released">
      {t('was-held', { time: zonedMoment(Date.parse(written)), who: nameOf(personOf(releasedBy).value) })}
    </p>
  );
}

/** Shows when a scheduled message was due. It has no readers; if it was sent, the sent message is a separate entry. */
export function Scheduled({ event: { kind, due } }: { event: EventJson }): VNode | null {
  if (kind !== 'scheduled' || !due) return null;
  return <p class="released">{t('audit-scheduled-for', { time: zonedMoment(Date.parse(due)) })}</p>;
}

/** Returns the user-written text of an entry that is not a message. */
export function otherTextOf({ name, topic, reason, reaction }: EventJson): string {
  return [name, topic, reason, reaction].filter(Boolean).join(' · ');
}

/** Labels a text that is not a message, such as a topic or a draft. */
export function TextKind({ event }: { event: EventJson }): VNode | null {
  if (event.kind === 'draft') return <span class="tag gone">{t('audit-draft')}</span>;
  if (!otherTextOf(event)) return null;
  const kind = event.kind === 'branch_linked' ? 'room_created' : (event.kind ?? '');
  return <span class="tag">{t('audit-text-kind', { kind })}</span>;
}
