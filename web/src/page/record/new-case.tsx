import type { VNode } from 'preact';
import { request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { t } from '../words.ts';

export function NewCase({ onDone }: { onDone: () => void }): VNode {
  const submit = (form: FormData): Promise<unknown> => {
    const [number, title] = ['number', 'title'].map(field => String(form.get(field)).trim());
    return request('AuditService/SaveCase', { number, title });
  };
  return (
    <FormDialog title={t('open-case')} action={t('create')} isPrimary submit={submit} onDone={onDone}>
      <label>
        {t('case-number')}
        <input name="number" required maxlength={40} autocomplete="off" placeholder={t('case-number-hint')} autofocus />
      </label>
      <label>
        {t('case-title')}
        <input name="title" required maxlength={256} autocomplete="off" />
      </label>
    </FormDialog>
  );
}
