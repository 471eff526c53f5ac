// Explains why the policy forbids contact with a user, names the approvers, and offers to request a contact.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ExplainPolicyResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { blockedPerson } from '../blocked.ts';
import { messageOf } from '../room/open-room.ts';
import { call, personOf, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Loading } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

export function BlockedDialog(): VNode {
  const person = blockedPerson.value;
  const [found, setFound] = useState<ExplainPolicyResponseJson>();
  const [fault, setFault] = useState('');
  const name = nameOf(personOf(person).value);
  const close = (): void => {
    blockedPerson.value = '';
  };
  useEffect(() => {
    call<ExplainPolicyResponseJson>('PolicyService/ExplainPolicy', { person }).then(setFound, error =>
      setFault(messageOf(error)),
    );
  }, [person]);
  const requestContact = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const reason = String(new FormData(event.currentTarget as HTMLFormElement).get('reason')).trim();
    try {
      await request('PolicyService/AskContact', { name: person, reason });
      close();
      showToast(t('contact-asked'));
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  const { meeting, note, approvers = [] } = found ?? {};
  const names = approvers.map(id => nameOf(personOf(id).value));
  const canRequest = meeting === 'MEETING_ASK';
  // The two users may communicate, so another member of the room must be the reason.
  const isByOthers = meeting === 'MEETING_FREE' || meeting === 'MEETING_CONTACT';
  const title = isByOthers ? 'apart-in-room' : canRequest ? 'contact-needed' : 'kept-apart';
  return (
    <Dialog title={t(title, { name })} onClose={close}>
      {!found && !fault ? (
        <Loading />
      ) : (
        <form class="fields" onSubmit={event => void requestContact(event)}>
          {isByOthers ? <p>{t('apart-in-room-why', { name })}</p> : note && <p>{note}</p>}
          {names.length > 0 && !isByOthers && (
            <p class="quiet">
              {t(canRequest ? 'who-approves' : 'whom-to-ask', {
                names: new Intl.ListFormat(document.documentElement.lang, { type: 'disjunction' }).format(names),
              })}
            </p>
          )}
          {canRequest && (
            <label>
              {t('contact-reason')}
              <input name="reason" required maxlength={512} autocomplete="off" ref={field => field?.focus()} />
            </label>
          )}
          {fault && (
            <p class="fault" role="alert">
              {fault}
            </p>
          )}
          <footer>
            <button type="button" class="button" onClick={close}>
              {t(canRequest ? 'cancel' : 'close')}
            </button>
            {canRequest && (
              <button type="submit" class="button primary">
                {t('ask-contact')}
              </button>
            )}
          </footer>
        </form>
      )}
    </Dialog>
  );
}
