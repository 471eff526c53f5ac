// Edits the expiry date of an account, such as a guest's.
import type { VNode } from 'preact';
import type { SetAccountEndResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { learnPeople, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { endIn, LastDay } from './last-day.tsx';

export function EndField({ ends }: { ends?: string | undefined }): VNode {
  return <LastDay label={t('account-last-day')} hint={t('account-last-day-text')} ends={ends} />;
}

export function ChangeEnd({ person, onClose }: { person: PersonJson; onClose: () => void }): VNode {
  const submit = async (form: FormData): Promise<void> => {
    const wanted = { person: person.id, ends: endIn(form) };
    const answer = await request<SetAccountEndResponseJson>('OperatorService/SetAccountEnd', wanted);
    if (answer.person) learnPeople([answer.person]);
    onClose();
  };
  return (
    <Dialog title={t('account-end-of', { name: nameOf(person) })} onClose={onClose}>
      <Form submit={submit} onCancel={onClose}>
        <EndField ends={person.ends} />
      </Form>
    </Dialog>
  );
}
