// Asks for a one-time code, or sets up an authenticator app and shows the recovery codes.
import './second-factor.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { encode } from 'uqr';
import { Refused } from '../../session/fault.ts';
import { branding } from '../sign-in-methods.ts';
import { Form, validationError } from '../ui/form-dialog.tsx';
import { loadTranslations, t } from '../words.ts';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

export interface Challenge {
  /** The name under which the app lists the account. */
  account: string;
  /** Present if the app must be set up first. */
  secret: string | undefined;
  /** Repeats the request with these additional fields. */
  send: (proof: object) => Promise<Response>;
}

export function SecondFactor({
  account,
  secret,
  send,
  onDone,
  onCancel,
}: Challenge & { onDone: () => void; onCancel: () => void }): VNode {
  const [recoveryCodes, setRecoveryCodes] = useState<string[]>();
  const submit = async (form: FormData): Promise<void> => {
    const response = await send({ code: form.get('code'), totp_secret: secret }).catch((error: unknown) => {
      throw error instanceof Refused && error.fault.reason === 'SECOND_FACTOR_REQUIRED'
        ? validationError('totp-wrong')
        : error;
    });
    if (response.status === 204) onDone();
    else setRecoveryCodes(((await response.json()) as { recovery_codes: string[] }).recovery_codes);
  };
  if (recoveryCodes) {
    return (
      <div class="fields">
        <p role="status">{t('totp-recovery')}</p>
        <pre class="totp-text">{recoveryCodes.join('\n')}</pre>
        <button type="button" class="button primary" onClick={onDone}>
          {t('totp-saved')}
        </button>
      </div>
    );
  }
  return (
    <Form action={t('totp-verify')} submit={submit} onCancel={onCancel}>
      <p>{t(secret ? 'totp-set-up' : 'totp-enter')}</p>
      {secret && <QrCode account={account} secret={secret} />}
      {secret && <pre class="totp-text">{secret.match(/.{4}/g)?.join(' ')}</pre>}
      <label>
        {t('totp-code')}
        <input ref={focus} name="code" required autocomplete="one-time-code" autocapitalize="none" />
      </label>
    </Form>
  );
}

const focus = (input: HTMLInputElement | null): void => input?.focus();

function QrCode({ account, secret }: { account: string; secret: string }): VNode {
  const issuer = encodeURIComponent(branding.value.company || 'Hansard');
  const { data, size } = encode(
    `otpauth://totp/${issuer}:${encodeURIComponent(account)}?secret=${secret}&issuer=${issuer}`,
    { border: 4 },
  );
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  return (
    <svg class="totp-qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label={t('totp-qr')}>
      <path d={squares.join('')} />
    </svg>
  );
}
