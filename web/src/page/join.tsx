// Accepts an invitation or a password reset link: the user chooses a password or creates a passkey, and is signed in.
// The link's secret is in the URL fragment, which browsers do not send to servers.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { faultOf, Refused } from '../session/fault.ts';
import { ForgottenPassword } from './forgotten-password.tsx';
import { addPasskey } from './passkey.ts';
import { showError } from './room/actions.ts';
import { textOf } from './room/open-room.ts';
import { navigate } from './route.ts';
import { type Challenge, SecondFactor } from './second-factor/lazy.ts';
import { beginSignedIn } from './session.ts';
import { Card } from './sign-in.tsx';
import { hasPasskeys, post, readMethodsAtPublicOrigin } from './sign-in-methods.ts';
import { stripBidi } from './ui/name.ts';
import { Loading } from './ui/states.tsx';
import { t } from './words.ts';

const MIN_PASSWORD_LENGTH = 10;

interface Invitation {
  company?: string;
  name?: string;
  /** The suggested user name, or the existing one for a reset. */
  email?: string;
  /** The inviter's name. */
  by?: string | null;
  /** Whether the link resets the password of an existing account. */
  reset?: boolean;
}

export function Join(): VNode {
  const [secret, setSecret] = useState(() => location.hash.slice(1));
  // A link that is opened in this tab changes only the fragment, which does not reload the page.
  useEffect(() => {
    const update = (): void => setSecret(location.hash.slice(1));
    addEventListener('hashchange', update);
    return () => removeEventListener('hashchange', update);
  }, []);
  return secret ? <Accept key={secret} secret={secret} /> : <ForgottenPassword />;
}

function Accept({ secret }: { secret: string }): VNode {
  const [invited, setInvited] = useState<Invitation>();
  const [fault, setFault] = useState('');
  const [mayPasskey, setMayPasskey] = useState(false);
  const [byPasskey, setByPasskey] = useState(false);
  const [challenge, setChallenge] = useState<Challenge>();
  const headers = { authorization: `Bearer ${secret}` };
  useEffect(() => {
    fetch('/v1/invitation', { headers }).then(
      async response => {
        if (response.ok) setInvited((await response.json()) as Invitation);
        else setFault(response.status === 401 ? t('invitation-over-text') : await messageIn(response));
      },
      () => setFault(t('no-network')),
    );
    readMethodsAtPublicOrigin().then(
      ({ passkey = false }) => setMayPasskey(hasPasskeys && passkey),
      () => undefined,
    );
  }, [secret]);

  const enter = async (account: string): Promise<void> => {
    const isMade = !byPasskey || (await makePasskey(account));
    beginSignedIn();
    navigate(isMade ? '/?first' : '/settings', true);
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const [account = '', name, password] = ['user_name', 'name', 'password'].map(field =>
      String(form.get(field) ?? ''),
    );
    const accept = (proof: object): Promise<Response> =>
      post('/v1/invitation', { user_name: account, name, password, ...proof }, headers);
    // If the policy requires a second factor, the invitation only sets the password.
    const signIn = (proof: object): Promise<Response> =>
      post('/v1/sign-in/password', { name: account, password, ...proof });
    try {
      await accept({});
      await enter(account);
    } catch (error) {
      if (!(error instanceof Refused)) return setFault(t('no-network'));
      const { reason, secret } = error.fault;
      if (reason.startsWith('SECOND_FACTOR')) setChallenge({ account, secret, send: secret ? signIn : accept });
      else if (reason === 'BAD_NAME') setFault(t('join-bad-name'));
      else setFault(textOf(error.fault) || t('sign-in-failed'));
    }
  };

  if (!invited) return fault ? <Unusable fault={fault} /> : <Loading />;
  const { reset = false, by } = invited;
  const title = reset ? t('reset-choose') : t('join-company', { company: invited.company || 'Hansard' });
  if (challenge) {
    return (
      <Card title={title}>
        <SecondFactor
          {...challenge}
          onDone={() => void enter(challenge.account)}
          onCancel={() => location.assign('/')}
        />
      </Card>
    );
  }
  return (
    <Card title={title}>
      <form class="fields" onSubmit={event => void submit(event)}>
        {by && !reset && <p>{t('invited-by', { name: stripBidi(by) })}</p>}
        {!reset && (
          <label>
            {t('profile-name')}
            <input name="name" required defaultValue={invited.name} maxlength={128} autocomplete="name" />
          </label>
        )}
        <label>
          {t(reset ? 'user-name' : 'user-name-to-be')}
          <input
            name="user_name"
            required
            readonly={reset}
            defaultValue={invited.email}
            maxlength={256}
            autocomplete="username"
            autocapitalize="none"
          />
        </label>
        {!byPasskey && (
          <label>
            {t(reset ? 'password-new' : 'password')}
            <input
              name="password"
              type="password"
              required
              minlength={MIN_PASSWORD_LENGTH}
              autocomplete="new-password"
            />
            <small>{t('password-hint', { characters: MIN_PASSWORD_LENGTH })}</small>
          </label>
        )}
        {mayPasskey && (
          <button type="button" class="link" onClick={() => setByPasskey(!byPasskey)}>
            {t(byPasskey ? 'password-instead' : 'passkey-instead')}
          </button>
        )}
        {fault && (
          <p class="fault" role="alert">
            {fault}
          </p>
        )}
        <button type="submit" class="button primary">
          {t(reset ? 'reset-save' : 'join')}
        </button>
      </form>
    </Card>
  );
}

/** Users often open their invitation again in order to return, so this leads to the sign-in page. */
function Unusable({ fault }: { fault: string }): VNode {
  return (
    <Card title={t('invitation-over')}>
      <p class="quiet">{fault}</p>
      <a class="button primary" href="/">
        {t('sign-in')}
      </a>
    </Card>
  );
}

/** Returns false if no passkey was created. The user is then still signed in, and can choose a password. */
async function makePasskey(label = ''): Promise<boolean> {
  try {
    await addPasskey(label);
    return true;
  } catch (error) {
    showError(error);
    return false;
  }
}

async function messageIn(response: Response): Promise<string> {
  return textOf(faultOf(await response.json().catch(() => undefined))) || t('sign-in-failed');
}
