// Creates a token for a script. It is shown only once, because the server stores only its hash.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { clusterNow } from '../../shared/clock.ts';
import { messageOf } from '../room/open-room.ts';
import { generateSecret } from '../secret.ts';
import { request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { OnceShown } from '../ui/once-shown.tsx';
import { t } from '../words.ts';

const DAY_MS = 86_400_000;
const LIFETIME_DAYS = [30, 90, 365];

export function NewToken({ person, onDone }: { person: string; onDone: () => void }): VNode {
  const [isOpen, setOpen] = useState(false);
  const [secret, setSecret] = useState('');
  const [fault, setFault] = useState('');
  const close = (): void => {
    setOpen(false);
    setSecret('');
    onDone();
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const expires = new Date(clusterNow() + Number(form.get('days')) * DAY_MS).toISOString();
    const generated = await generateSecret();
    try {
      const label = String(form.get('label')).trim();
      // A token without scopes has all of its holder's permissions.
      const scopes = form.has('unrestricted') ? [] : ['chat'];
      await request('AccountService/CreateToken', { secretHash: generated.hash, label, expires, scopes, person });
      setSecret(generated.text);
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        {t('new-token')}
      </button>
      {isOpen && (
        <Dialog title={t('new-token')} onClose={close}>
          {secret ? (
            <OnceShown text={secret} hint={t('token-once')} />
          ) : (
            <form class="fields" onSubmit={event => void submit(event)}>
              <label>
                {t('token-label')}
                <input name="label" required maxlength={128} autocomplete="off" />
              </label>
              <label>
                {t('token-life')}
                <select name="days">
                  {LIFETIME_DAYS.map(days => (
                    <option key={days} value={days}>
                      {t('days', { days })}
                    </option>
                  ))}
                </select>
              </label>
              {!person && (
                <label class="choice-line">
                  <input type="checkbox" name="unrestricted" />
                  <span>
                    {t('token-full')} <small>{t('token-full-hint')}</small>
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
                  {t('create')}
                </button>
              </footer>
            </form>
          )}
        </Dialog>
      )}
    </>
  );
}
