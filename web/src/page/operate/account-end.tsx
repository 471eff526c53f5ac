// Until when somebody's account lasts, as that of a guest does.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { SetAccountEndResponseJson } from '../../gen/hansard/v1/operator_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { messageOf } from '../room/open-room.ts';
import { learnPeople, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { endIn, LastDay } from './last-day.tsx';

export function EndField({ ends }: { ends?: string | undefined }): VNode {
  return <LastDay label={t('account-last-day')} hint={t('account-last-day-text')} ends={ends} />;
}

export function ChangeEnd({ person, onClose }: { person: PersonJson; onClose: () => void }): VNode {
  const [fault, setFault] = useState('');
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const wanted = { person: person.id, ends: endIn(new FormData(event.currentTarget as HTMLFormElement)) };
    try {
      const answer = await request<SetAccountEndResponseJson>('OperatorService/SetAccountEnd', wanted);
      if (answer.person) learnPeople([answer.person]);
      onClose();
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <Dialog title={t('account-end-of', { name: nameOf(person) })} onClose={onClose}>
      <form class="fields" onSubmit={event => void submit(event)}>
        <EndField ends={person.ends} />
        {fault && (
          <p class="fault" role="alert">
            {fault}
          </p>
        )}
        <footer>
          <button type="button" class="button" onClick={onClose}>
            {t('cancel')}
          </button>
          <button type="submit" class="button primary">
            {t('save')}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
