// Manages the notice that conversations are recorded: its text, and which users have accepted it.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AcceptanceJson, GetNoticeResponseJson } from '../../gen/hansard/v1/audit_pb.ts';
import { dateOf } from '../../model/time.ts';
import { allPeople } from '../directory.ts';
import { showError } from '../room/actions.ts';
import { call, personOf, request } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Loading } from '../ui/states.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { Head } from './head.tsx';
import { readAll } from './pages.ts';

interface Found {
  notice: GetNoticeResponseJson['notice'];
  accepted: AcceptanceJson[];
  /** The ids of the active users who have not accepted the current notice. */
  missing: string[];
}

export function NoticePage(): VNode {
  const [found, setFound] = useState<Found>();
  const read = async (): Promise<void> => {
    const [{ notice }, all, people] = await Promise.all([
      call<GetNoticeResponseJson>('AuditService/GetNotice', {}),
      readAll<AcceptanceJson>('ListAcceptances', 'acceptances'),
      allPeople(),
    ]);
    const accepted = all.filter(({ version }) => notice && version === notice.version);
    const done = new Set(accepted.map(({ person }) => person));
    const pending = people.filter(({ id, bot, inactive }) => !bot && !inactive && !done.has(id));
    setFound({ notice, accepted, missing: pending.map(({ id = '' }) => id) });
  };
  const reload = (): void => void read().catch(showError);
  useEffect(reload, []);
  if (!found) return <Loading />;
  const { notice, accepted, missing } = found;
  return (
    <>
      <Head text={t('notice-text')}>
        <NewNotice text={notice?.text ?? ''} onDone={reload} />
      </Head>
      {notice && (
        <>
          <section class="text quoted" aria-label={t('tab-notice')}>
            <Text text={notice.text ?? ''} />
          </section>
          <small>
            {t('notice-published', {
              version: notice.version ?? '',
              day: dateOf(Date.parse(notice.published ?? '')),
              who: nameOf(personOf(notice.publishedBy ?? '').value),
            })}
          </small>
          <People title={t('not-accepted', { people: missing.length })} people={missing.map(id => [id, ''])} />
          <People
            title={t('accepted', { people: accepted.length })}
            people={accepted.map(({ person = '', time = '' }) => [person, dateOf(Date.parse(time))])}
          />
        </>
      )}
    </>
  );
}

/** The number of names listed at first, and that each "Show more" adds. */
const PAGE = 200;

function People({ title, people }: { title: string; people: [id: string, note: string][] }): VNode {
  const [limit, setLimit] = useState(PAGE);
  return (
    <details class="acceptances">
      <summary>{title}</summary>
      <ul class="people">
        {people.slice(0, limit).map(([id, note]) => (
          <li key={id}>
            <Avatar id={id} size="s" />
            <span class="name">
              <PersonName id={id} />
            </span>
            <small>{note}</small>
          </li>
        ))}
      </ul>
      {people.length > limit && (
        <button type="button" class="button" onClick={() => setLimit(limit + PAGE)}>
          {t('more-found')}
        </button>
      )}
    </details>
  );
}

function NewNotice({ text, onDone }: { text: string; onDone: () => void }): VNode {
  const submit = (form: FormData): Promise<unknown> => {
    const until = String(form.get('until'));
    return request('AuditService/PublishNotice', {
      text: String(form.get('text')).trim(),
      address: location.origin,
      ...(until ? { programsUntil: new Date(until).toISOString() } : {}),
    });
  };
  return (
    <FormDialog title={t('new-notice')} action={t('publish')} isPrimary submit={submit} onDone={onDone}>
      <p class="quiet">{t('new-notice-text')}</p>
      <label>
        {t('notice-words')}
        <textarea name="text" required rows={8} maxlength={8192} defaultValue={text} />
      </label>
      <label>
        {t('programs-until')}
        <input name="until" type="date" />
        <small>{t('programs-until-text')}</small>
      </label>
    </FormDialog>
  );
}
