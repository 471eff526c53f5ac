// Requests a password reset link. The response is the same whether or not the account exists.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Refused } from '../session/fault.ts';
import { textOf } from './room/open-room.ts';
import { Card } from './sign-in.tsx';
import { post } from './sign-in-methods.ts';
import { t } from './words.ts';

export function ForgottenPassword(): VNode {
  const [state, setState] = useState<'open' | 'busy' | 'requested'>('open');
  const [fault, setFault] = useState('');
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const name = String(new FormData(event.currentTarget as HTMLFormElement).get('name')).trim();
    setState('busy');
    setFault('');
    try {
      await post('/v1/sign-in/reset', { name });
      setState('requested');
    } catch (error) {
      setFault(error instanceof Refused ? textOf(error.fault) || t('reset-failed') : t('no-network'));
      setState('open');
    }
  };
  return (
    <Card title={t('reset-title')}>
      {state === 'requested' ? (
        <>
          <p role="status">{t('reset-requested')}</p>
          <p class="quiet">{t('reset-no-email')}</p>
        </>
      ) : (
        <form class="fields" onSubmit={event => void submit(event)}>
          <p class="quiet">{t('reset-text')}</p>
          <label>
            {t('user-name')}
            <input name="name" required maxlength={256} autocomplete="username" autocapitalize="none" />
          </label>
          {fault && (
            <p class="fault" role="alert">
              {fault}
            </p>
          )}
          <button type="submit" class="button primary" disabled={state === 'busy'}>
            {t('reset-send')}
          </button>
        </form>
      )}
      <a href="/">{t('back-to-sign-in')}</a>
    </Card>
  );
}
