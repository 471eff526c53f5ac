// The sign-in page, with the methods that the company offers.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { PERMISSION_DENIED, Refused } from '../session/fault.ts';
import { messageOf, textOf } from './room/open-room.ts';
import { type Challenge, SecondFactor } from './second-factor/lazy.ts';
import { beginSignedIn, signInFault } from './session.ts';
import { branding, hasPasskeys, post, readMethodsAtPublicOrigin, type SignInMethods } from './sign-in-methods.ts';
import { Logo } from './ui/logo.tsx';
import { Loading } from './ui/states.tsx';
import { t } from './words.ts';

const signInByPasskey = async (): Promise<void> => (await import('./passkey.ts')).signInByPasskey();

/** Signs in and starts the session. Returns an error message, or an empty string on success. */
async function signIn(
  path: string,
  body: { name: string; password?: string },
  onChallenge?: (challenge: Challenge) => void,
): Promise<string> {
  try {
    await post(path, body);
    beginSignedIn();
    return '';
  } catch (error) {
    if (error instanceof Refused && error.fault.reason.startsWith('SECOND_FACTOR')) {
      onChallenge?.({
        account: body.name,
        secret: error.fault.secret,
        send: proof => post(path, { ...body, ...proof }),
      });
      return '';
    }
    return error instanceof Refused ? textOf(error.fault) || t('sign-in-failed') : t('no-network');
  }
}

export function Card({ title, children }: { title: string; children: ComponentChildren }): VNode {
  const { company } = branding.value;
  useEffect(() => {
    document.title = company || 'Hansard';
  }, [company]);
  return (
    <main class="sign-in">
      <div class="card">
        <Logo />
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}

export function SignIn(): VNode {
  const [methods, setMethods] = useState<SignInMethods | 'unreachable'>();
  const [attempt, setAttempt] = useState(0);
  const [fault, setFault] = useState('');
  const [challenge, setChallenge] = useState<Challenge>();
  useEffect(() => {
    readMethodsAtPublicOrigin().then(setMethods, () => setMethods('unreachable'));
  }, [attempt]);
  if (!methods) return <Loading />;
  if (methods === 'unreachable') {
    return (
      <Card title={t('no-network')}>
        <p class="quiet">{t('no-network-text')}</p>
        <button type="button" class="button primary" onClick={() => setAttempt(attempt + 1)}>
          {t('try-again')}
        </button>
      </Card>
    );
  }
  const title = t('sign-in-to', { company: methods.company || 'Hansard' });
  if (challenge) {
    return (
      <Card title={title}>
        <SecondFactor {...challenge} onDone={beginSignedIn} onCancel={() => setChallenge(undefined)} />
      </Card>
    );
  }
  const ended = signInFault.value;
  return (
    <Card title={title}>
      {ended?.reason && !fault && (
        <p class="quiet">{ended.code === PERMISSION_DENIED ? textOf(ended) : t('session-ended')}</p>
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      {methods.demo && methods.demo.length > 0 && (
        <section class="demo">
          <p class="quiet">{t('demo')}</p>
          {methods.demo.map(({ name }) => (
            <button
              key={name}
              type="button"
              class="button"
              onClick={() => void signIn('/v1/sign-in/demo', { name }).then(setFault)}
            >
              {t('continue-as', { name })}
            </button>
          ))}
        </section>
      )}
      {methods.oidc && (
        <a
          class="button primary"
          href={`/v1/sign-in/oidc?return=${encodeURIComponent(location.pathname + location.search)}`}
        >
          {t('continue-with', { provider: methods.oidc.name })}
        </a>
      )}
      {methods.passkey && hasPasskeys && (
        <button
          type="button"
          class="button"
          onClick={() => void signInByPasskey().then(beginSignedIn, (error: unknown) => setFault(messageOf(error)))}
        >
          {t('by-passkey')}
        </button>
      )}
      {(methods.password || methods.ldap) && (
        <Password onSubmit={body => signIn('/v1/sign-in/password', body, setChallenge).then(setFault)} />
      )}
      {!methods.oidc && !methods.password && !methods.ldap && !methods.demo?.length && (
        <p class="quiet">{t('no-way-in')}</p>
      )}
    </Card>
  );
}

function Password({ onSubmit }: { onSubmit: (body: { name: string; password: string }) => Promise<void> }): VNode {
  const [isBusy, setBusy] = useState(false);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setBusy(true);
    await onSubmit({ name: String(form.get('name')), password: String(form.get('password')) });
    setBusy(false);
  };
  return (
    <form class="fields" onSubmit={event => void submit(event)}>
      <label>
        {t('user-name')}
        <input name="name" required autocomplete="username" autocapitalize="none" />
      </label>
      <label>
        {t('password')}
        <input name="password" type="password" required autocomplete="current-password" />
      </label>
      <button type="submit" class="button primary" disabled={isBusy}>
        {t('sign-in')}
      </button>
      <a href="/join">{t('password-forgotten')}</a>
    </form>
  );
}
