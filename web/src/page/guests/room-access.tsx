// Requests approval to add a user to a room. Once it is granted, the cluster adds them in the requester's name.
import './translations.ts';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ExplainPolicyResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { language } from '../../model/time.ts';
import { type RoomAccess, refusedAccess } from '../blocked.ts';
import { call, personOf, request, roomOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

export function RoomAccessDialog({ room, person }: RoomAccess): VNode {
  const close = (): void => {
    refusedAccess.value = undefined;
  };
  const finish = (): void => {
    close();
    showToast(t('access-requested', { name: nameOf(personOf(person).value) }));
  };
  return (
    <Dialog title={t('access-title', { name: nameOf(personOf(person).value) })} onClose={close}>
      <RoomAccessForm room={room} person={person} onDone={finish} onCancel={close} />
    </Dialog>
  );
}

interface Props extends RoomAccess {
  onDone: () => void;
  onCancel: () => void;
}

export function RoomAccessForm({ room, person, onDone, onCancel }: Props): VNode {
  const [{ note, approvers = [] }, setPolicy] = useState<ExplainPolicyResponseJson>({});
  useEffect(() => {
    // The request can be sent without the explanation.
    call<ExplainPolicyResponseJson>('PolicyService/ExplainPolicy', { person }).then(setPolicy, () => undefined);
  }, [person]);
  const submit = async (form: FormData): Promise<void> => {
    const reason = String(form.get('reason')).trim();
    await request('PolicyService/AskRoomAccess', { room, person, reason, withHistory: form.has('history') });
    onDone();
  };
  const { peers, historyShared, visibility } = roomOf(room).value ?? {};
  const sharesHistory = historyShared || visibility === 'VISIBILITY_PUBLIC';
  const names = new Intl.ListFormat(language(), { type: 'disjunction' }).format(
    approvers.map(id => nameOf(personOf(id).value)),
  );
  return (
    <Form action={t('ask-contact')} submit={submit} onCancel={onCancel}>
      <p>
        {t('access-text', { name: nameOf(personOf(person).value) })} {note}
      </p>
      {names && <p class="quiet">{t('access-approvers', { names })}</p>}
      <label>
        {t('contact-reason')}
        <input name="reason" required pattern=".*\S.*" maxlength={512} autocomplete="off" autofocus />
        <small>{t('access-reason-text')}</small>
      </label>
      {!peers && (
        <label class="choice-line">
          <input type="checkbox" name="history" />
          <span>
            {t('access-history')} <small>{t(sharesHistory ? 'access-history-text' : 'access-history-unshared')}</small>
          </span>
        </label>
      )}
    </Form>
  );
}
