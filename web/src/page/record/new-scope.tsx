import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ExtentJson } from '../../gen/hansard/v1/audit_pb.ts';
import { clusterNow } from '../../shared/clock.ts';
import { loadApprovalRequests } from '../approvals.ts';
import { personOf, request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { FormDialog, validationError } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { ExtentFields, isEmptyExtent } from './extent.tsx';

const DAY_MS = 86_400_000;
const DURATION_DAYS = [7, 30, 90, 365];

/** Requests a scope for an auditor in a case. It takes effect after a second person's approval. */
export function NewScope({ number, onDone }: { number: string; onDone: () => void }): VNode {
  const [auditor, setAuditor] = useState('');
  const [extent, setExtent] = useState<ExtentJson>({});
  const submit = async (form: FormData): Promise<void> => {
    if (!auditor) throw validationError('scope-nobody');
    if (isEmptyExtent(extent)) throw validationError('extent-empty');
    const ends = new Date(clusterNow() + Number(form.get('days')) * DAY_MS).toISOString();
    const exportsDirect = form.has('direct');
    await request('AuditService/AskScope', { case: number, auditor, extent, ends, exportsDirect });
    setAuditor('');
    setExtent({});
    showToast(t('act-asked'));
    loadApprovalRequests();
  };
  return (
    <FormDialog title={t('ask-scope')} action={t('ask')} submit={submit} onDone={onDone}>
      <p class="quiet">{t('ask-scope-text')}</p>
      <fieldset>
        <legend>{t('auditor')}</legend>
        {auditor ? (
          <button type="button" class="chip chosen" title={t('take-away')} onClick={() => setAuditor('')}>
            <Avatar id={auditor} size="s" /> {nameOf(personOf(auditor).value)}
          </button>
        ) : (
          <PersonPicker onPick={setAuditor} />
        )}
      </fieldset>
      <ExtentFields extent={extent} change={setExtent} />
      <label>
        {t('scope-life')}
        <select name="days">
          {DURATION_DAYS.map(days => (
            <option key={days} value={days} selected={days === 30}>
              {t('days', { days })}
            </option>
          ))}
        </select>
      </label>
      <label class="choice-line">
        <input type="checkbox" name="direct" />
        <span>{t('exports-direct')}</span>
      </label>
    </FormDialog>
  );
}
