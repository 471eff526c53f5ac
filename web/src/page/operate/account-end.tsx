// Edits the expiry date of an account, such as a guest's.
import type { VNode } from 'preact';
import type { SetAccountEndResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { cachePeople, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { expiryIn, LastDay } from './last-day.tsx';

export function ExpiryField({ ends }: { ends?: string | undefined }): VNode {
  return <LastDay label={t('account-last-day')} hint={t('account-last-day-text')} ends={ends} />;
}

export function ChangeExpiry({ person, onClose }: { person: PersonJson; onClose: () => void }): VNode {
  const submit = async (form: FormData): Promise<void> => {
    const body = { person: person.id, ends: expiryIn(form) };
    const response = await request<SetAccountEndResponseJson>('OperatorService/SetAccountEnd', body);
    if (response.person) cachePeople([response.person]);
    onClose();
  };
  return (
    <Dialog title={t('account-end-of', { name: nameOf(person) })} onClose={onClose}>
      <Form submit={submit} onCancel={onClose}>
        <ExpiryField ends={person.ends} />
      </Form>
    </Dialog>
  );
}
