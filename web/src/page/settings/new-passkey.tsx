import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { addPasskey } from '../passkey.ts';
import { messageOf } from '../room/open-room.ts';
import { Dialog } from '../ui/dialog.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

/** Creates a passkey for the user, with a label to tell it apart from their other passkeys. */
export function NewPasskey({ onDone }: { onDone: () => void }): VNode {
  const [isOpen, setOpen] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [fault, setFault] = useState('');
  const open = (isShown: boolean): void => {
    setFault('');
    setOpen(isShown);
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const label = String(new FormData(event.currentTarget as HTMLFormElement).get('label')).trim();
    setFault('');
    setBusy(true);
    try {
      await addPasskey(label);
      open(false);
      showToast(t('passkey-added'));
      onDone();
    } catch (error) {
      setFault(messageOf(error));
    }
    setBusy(false);
  };
  return (
    <>
      <button type="button" class="button" onClick={() => open(true)}>
        {t('add-passkey')}
      </button>
      {isOpen && (
        <Dialog title={t('add-passkey')} onClose={() => open(false)}>
          <form class="fields" onSubmit={event => void submit(event)}>
            <p>{t('passkey-text')}</p>
            <label>
              {t('passkey-label')}
              <input
                name="label"
                required
                maxlength={128}
                autocomplete="off"
                placeholder={t('passkey-label-hint')}
                autofocus
              />
            </label>
            {fault && (
              <p class="fault" role="alert">
                {fault}
              </p>
            )}
            <footer>
              <button type="button" class="button" onClick={() => open(false)}>
                {t('cancel')}
              </button>
              <button type="submit" class="button primary" disabled={isBusy}>
                {t('add')}
              </button>
            </footer>
          </form>
        </Dialog>
      )}
    </>
  );
}
