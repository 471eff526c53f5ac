import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { messageOf } from '../room/open-room.ts';
import { loadOffices } from '../session.ts';
import { post } from '../sign-in-methods.ts';
import { Dialog } from '../ui/dialog.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

const MIN_PASSWORD_LENGTH = 10;

/** Sets a new password, which signs the user out of all other browsers. */
export function ChangePassword({ onDone }: { onDone: () => void }): VNode {
  const [isOpen, setOpen] = useState(false);
  const [fault, setFault] = useState('');
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    try {
      await post('/v1/account/password', { current: form.get('current'), password: form.get('password') });
      setOpen(false);
      showToast(t('saved'));
      onDone();
      const offices = await loadOffices();
      offices?.showWarnings(await offices.unreachedWarnings());
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        {t('change-password')}
      </button>
      {isOpen && (
        <Dialog title={t('change-password')} onClose={() => setOpen(false)}>
          <form class="fields" onSubmit={event => void submit(event)}>
            <label>
              {t('password-now')}
              <input name="current" type="password" autocomplete="current-password" />
            </label>
            <label>
              {t('password-new')}
              <input
                name="password"
                type="password"
                required
                minlength={MIN_PASSWORD_LENGTH}
                autocomplete="new-password"
              />
              <small>{t('password-hint', { characters: MIN_PASSWORD_LENGTH })}</small>
            </label>
            {fault && (
              <p class="fault" role="alert">
                {fault}
              </p>
            )}
            <footer>
              <button type="submit" class="button primary">
                {t('save')}
              </button>
            </footer>
          </form>
        </Dialog>
      )}
    </>
  );
}
