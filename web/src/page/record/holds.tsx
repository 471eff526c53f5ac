// Legal holds, which protect messages from retention and erasure.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CaseJson, ExtentJson, HoldJson } from '../../gen/hansard/v1/audit_pb.ts';
import { dateOf } from '../../model/time.ts';
import { loadApprovalRequests } from '../approvals.ts';
import { showError } from '../room/actions.ts';
import { personOf, request } from '../session.ts';
import { FormDialog, validationError } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { ExtentFields, ExtentText, isEmptyExtent } from './extent.tsx';
import { Head } from './head.tsx';
import { readAll } from './pages.ts';

export function Holds(): VNode {
  const [holds, setHolds] = useState<HoldJson[]>();
  const read = (): void => void readAll<HoldJson>('ListHolds', 'holds', { lifted: true }).then(setHolds, showError);
  useEffect(read, []);
  if (!holds) return <Loading />;
  const lift = (id: string): void => {
    request('AuditService/LiftHold', { id }).then(() => {
      showToast(t('act-asked'));
      loadApprovalRequests();
    }, showError);
  };
  return (
    <>
      <Head text={t('holds-text')}>
        <NewHold onDone={read} />
      </Head>
      <ul class="lines">
        {holds.map(({ id = '', case: number = '', reason, extent, placed = '', placedBy = '', lifted }) => (
          <li key={id} class={lifted ? 'past' : undefined}>
            <div>
              <strong>{[number, reason].filter(Boolean).join(' · ')}</strong>
              {lifted && <span class="tag">{t('hold-lifted', { day: dateOf(Date.parse(lifted)) })}</span>}
              <small>
                <ExtentText extent={extent} />
              </small>
              <small>
                {t('hold-placed', { day: dateOf(Date.parse(placed)), who: nameOf(personOf(placedBy).value) })}
              </small>
            </div>
            {!lifted && (
              <button type="button" class="link" onClick={() => lift(id)}>
                {t('lift-hold')}
              </button>
            )}
          </li>
        ))}
      </ul>
      {!holds.length && <Empty title={t('no-holds')} />}
    </>
  );
}

function NewHold({ onDone }: { onDone: () => void }): VNode {
  const [cases, setCases] = useState<CaseJson[]>([]);
  const [extent, setExtent] = useState<ExtentJson>({});
  useEffect(() => {
    readAll<CaseJson>('ListCases', 'cases').then(all => setCases(all.filter(({ closed }) => !closed)), showError);
  }, []);
  const submit = async (form: FormData): Promise<void> => {
    if (isEmptyExtent(extent)) throw validationError('extent-empty');
    const [number, reason] = ['case', 'reason'].map(field => String(form.get(field) ?? '').trim());
    if (!number) throw validationError('hold-no-case');
    await request('AuditService/PlaceHold', { case: number, reason, extent });
    setExtent({});
  };
  return (
    <FormDialog title={t('place-hold')} action={t('hold-now')} isPrimary submit={submit} onDone={onDone}>
      <label>
        {t('case')}
        <select name="case">
          {cases.map(({ number, title }) => (
            <option key={number} value={number}>
              {[number, title].filter(Boolean).join(' · ')}
            </option>
          ))}
        </select>
      </label>
      <label>
        {t('hold-reason')}
        <input name="reason" required maxlength={512} autocomplete="off" />
      </label>
      <ExtentFields extent={extent} change={setExtent} isHold />
    </FormDialog>
  );
}
