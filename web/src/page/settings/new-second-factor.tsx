import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { handleOf } from '../../model/person-name.ts';
import { showError } from '../room/actions.ts';
import { SecondFactor } from '../second-factor/lazy.ts';
import { account } from '../server.ts';
import { post } from '../sign-in-methods.ts';
import { Dialog } from '../ui/dialog.tsx';
import { t } from '../words.ts';

/** Sets up an authenticator app. It replaces the previous one, and its recovery codes. */
export function NewSecondFactor({ onDone }: { onDone: () => void }): VNode {
  const [secret, setSecret] = useState('');
  const open = async (): Promise<void> => {
    const response = await post('/v1/account/totp/begin', {});
    setSecret(((await response.json()) as { totp_secret: string }).totp_secret);
  };
  const close = (): void => {
    setSecret('');
    onDone();
  };
  return (
    <>
      <button type="button" class="button" onClick={() => void open().catch(showError)}>
        {t('add-second-factor')}
      </button>
      {secret && (
        <Dialog title={t('add-second-factor')} onClose={close}>
          <SecondFactor
            account={handleOf(account.value.person)}
            secret={secret}
            send={proof => post('/v1/account/totp/finish', proof)}
            onDone={close}
            onCancel={close}
          />
        </Dialog>
      )}
    </>
  );
}
