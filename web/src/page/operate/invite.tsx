import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ZoneJson } from '../../gen/hansard/v1/person_pb.ts';
import { generateId } from '../../shared/id.ts';
import { loadApprovalRequests } from '../approvals.ts';
import { preferences, setPreferences } from '../preferences.ts';
import { messageOf } from '../room/open-room.ts';
import { generateSecret } from '../secret.ts';
import { call, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { OnceShown } from '../ui/once-shown.tsx';
import { t } from '../words.ts';
import { ExpiryField } from './account-end.tsx';
import { expiryIn } from './last-day.tsx';
import { ZoneFields } from './zone.tsx';

/** Creates an invitation link for a new account. */
export function Invite({ defaultZone }: { defaultZone: ZoneJson }): VNode {
  const [isOpen, setOpen] = useState(false);
  const [link, setLink] = useState('');
  const [fault, setFault] = useState('');
  const [zone, setZone] = useState(defaultZone);
  const isGuest = zone === 'ZONE_OUTSIDE';
  const close = (): void => {
    setOpen(false);
    setLink('');
    setFault('');
  };
  const open = (): void => {
    setZone(defaultZone);
    setOpen(true);
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const { text, hash } = await generateSecret();
    const [name, email, address = ''] = ['name', 'email', 'address'].map(field => String(form.get(field) ?? '').trim());
    const operator = form.has('operator');
    try {
      const [invitation, accountEnds] = [{ secretHash: hash, name, email, operator, zone }, expiryIn(form)];
      if (!accountEnds) await request('AccountService/CreateInvitation', invitation);
      else
        await call('OperatorService/InviteGuest', {
          invitation: { requestId: generateId(), ...invitation },
          accountEnds,
        });
      if (isGuest) setPreferences({ guestsAt: address });
      setLink(`${isGuest ? new URL(address).origin : location.origin}/join#${text}`);
      if (operator) loadApprovalRequests();
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <>
      <button type="button" class="button primary" onClick={open}>
        {t('invite')}
      </button>
      {isOpen && (
        <Dialog title={t('invite-person')} onClose={close}>
          {link ? (
            <OnceShown text={link} hint={t('invite-link')} />
          ) : (
            <form class="fields" onSubmit={event => void submit(event)}>
              <label>
                {t('profile-name')}
                <input name="name" required maxlength={128} autocomplete="off" />
              </label>
              <label>
                {t('email')}
                <input name="email" type="email" maxlength={256} autocomplete="off" />
              </label>
              <ZoneFields zone={zone} change={setZone} />
              {isGuest && <ExpiryField />}
              {isGuest ? (
                <label>
                  {t('guests-at')}
                  <input
                    name="address"
                    type="url"
                    required
                    defaultValue={preferences.peek().guestsAt || location.origin}
                    autocomplete="off"
                  />
                  <small>{t('guests-at-text')}</small>
                </label>
              ) : (
                <label class="choice-line">
                  <input type="checkbox" name="operator" />
                  <span>
                    {t('operator')} <small>{t('invite-operator')}</small>
                  </span>
                </label>
              )}
              {fault && (
                <p class="fault" role="alert">
                  {fault}
                </p>
              )}
              <footer>
                <button type="submit" class="button primary">
                  {t('make-link')}
                </button>
              </footer>
            </form>
          )}
        </Dialog>
      )}
    </>
  );
}
