// The case and reason for an auditor's access. They are entered once, kept in memory, and logged with every request.
import { signal } from '@preact/signals';
import { Eye } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CaseJson, LookJson } from '../../gen/hansard/v1/audit_pb.ts';
import { showError } from '../room/actions.ts';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { clearAuditSearch } from './audit-search.ts';
import { readAll } from './pages.ts';

const currentAccess = signal<LookJson | undefined>(undefined);

/** Ends the access, and discards the search results that were obtained under it. */
function end(): void {
  currentAccess.value = undefined;
  clearAuditSearch();
}

/** Renders its children once the auditor has given a case and a reason. */
export function WithAuditedAccess({ children }: { children: (look: LookJson) => ComponentChildren }): VNode {
  const look = currentAccess.value;
  if (!look) return <AccessForm />;
  return (
    <>
      <p class="looking">
        <Icon of={Eye} size={16} />
        <span>{t('looking', { case: look.case ?? '', reason: look.reason ?? '' })}</span>
        <button type="button" class="link" onClick={end}>
          {t('look-end')}
        </button>
      </p>
      {children(look)}
    </>
  );
}

function AccessForm(): VNode {
  const [cases, setCases] = useState<CaseJson[]>();
  useEffect(() => {
    readAll<CaseJson>('ListCases', 'cases').then(all => setCases(all.filter(({ closed }) => !closed)), showError);
  }, []);
  if (!cases) return <Loading />;
  if (!cases.length) return <Empty title={t('no-case')} text={t('no-case-text')} />;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    currentAccess.value = { case: String(form.get('case')), reason: String(form.get('reason')).trim() };
  };
  return (
    <form class="fields why-look" onSubmit={submit}>
      <div>
        <h2>{t('why-look')}</h2>
        <p class="quiet">{t('why-look-text')}</p>
      </div>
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
        {t('look-reason')}
        <input name="reason" required maxlength={512} autocomplete="off" placeholder={t('look-reason-hint')} />
      </label>
      <button type="submit" class="button primary">
        {t('look-begin')}
      </button>
    </form>
  );
}
