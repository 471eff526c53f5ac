// Lists quarantined files: infected files, and files that cannot be scanned, which a records officer may release.
import { ShieldAlert, ShieldQuestionMark } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { QuarantinedFileJson } from '../../gen/hansard/v1/audit_pb.ts';
import { formatSize } from '../../model/size.ts';
import { showError } from '../room/actions.ts';
import { personOf, request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { RoomName } from './extent.tsx';
import { Head } from './head.tsx';
import { prefetchPeople, readAll } from './pages.ts';
import { zonedMoment } from './zoned.ts';

export function Quarantine(): VNode {
  const [files, setFiles] = useState<QuarantinedFileJson[]>();
  const read = async (): Promise<void> => {
    const found = await readAll<QuarantinedFileJson>('ListQuarantine', 'files');
    prefetchPeople(found.map(({ sender }) => sender));
    setFiles(found.sort((a, b) => Date.parse(b.sent ?? '') - Date.parse(a.sent ?? '')));
  };
  const reload = (): void => void read().catch(showError);
  useEffect(reload, []);
  if (!files) return <Loading />;
  return (
    <>
      <Head text={t('quarantine-text')} />
      <ul class="lines">
        {files.map(item => (
          <Line key={`${item.room}/${item.seq}/${item.file}`} item={item} onDone={reload} />
        ))}
      </ul>
      {!files.length && <Empty title={t('no-quarantine')} />}
    </>
  );
}

function Line({ item, onDone }: { item: QuarantinedFileJson; onDone: () => void }): VNode {
  const { room = '', seq, file, what = {}, sender = '', sent = '', verdict = {} } = item;
  const isInfected = verdict.state === 'FILE_STATE_INFECTED';
  const release = (form: FormData): Promise<unknown> =>
    request('AuditService/ReleaseFile', { room, seq, file, reason: String(form.get('reason')).trim() });
  return (
    <li>
      <Icon of={isInfected ? ShieldAlert : ShieldQuestionMark} />
      <div>
        <strong>{what.name}</strong>
        <span class={isInfected ? 'tag gone' : 'tag'}>{t('quarantine-state', { state: verdict.state ?? '' })}</span>
        <small>
          {nameOf(personOf(sender).value)} · <RoomName id={room} /> · {zonedMoment(Date.parse(sent))} ·{' '}
          {formatSize(Number(what.bytes ?? 0))}
        </small>
        <small>{[verdict.found, verdict.scanner].filter(Boolean).join(' · ')}</small>
      </div>
      {!isInfected && (
        <FormDialog title={t('release-file')} action={t('release-file')} isLink submit={release} onDone={onDone}>
          <p>{t('release-file-text')}</p>
          <label>
            {t('release-why')}
            <input name="reason" required maxlength={500} autocomplete="off" autofocus />
          </label>
        </FormDialog>
      )}
    </li>
  );
}
