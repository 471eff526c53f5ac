// Accepts an invitation: the user chooses a password or creates a passkey, and is signed in. The link's secret is in
// the URL fragment, which browsers do not send to servers.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { faultOf } from '../session/fault.ts';
import { addPasskey, hasPasskeys } from './passkey.ts';
import { tell } from './room/actions.ts';
import { textOf } from './room/open-room.ts';
import { go } from './route.ts';
import { beginSignedIn } from './session.ts';
import { Card } from './sign-in.tsx';
import { Loading } from './ui/states.tsx';
import { readWaysAtPublicName } from './ways.ts';
import { t } from './words.ts';

const SHORTEST = 10;

interface Invited {
  company?: string;
  name?: string;
  email?: string;
}

export function Join(): VNode {
  const [secret] = useState(() => location.hash.slice(1));
  const [invited, setInvited] = useState<Invited>();
  const [fault, setFault] = useState('');
  const [mayPasskey, setMayPasskey] = useState(false);
  const [byPasskey, setByPasskey] = useState(false);
  const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' };
  useEffect(() => {
    fetch('/v1/invitation', { headers }).then(
      async answer => {
        if (answer.ok) setInvited((await answer.json()) as Invited);
        else setFault(await messageIn(answer));
      },
      () => setFault(t('no-network')),
    );
    readWaysAtPublicName().then(
      ({ passkey = false }) => setMayPasskey(hasPasskeys && passkey),
      () => undefined,
    );
  }, [secret]);

  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const [user_name, name, password] = ['user_name', 'name', 'password'].map(field => String(form.get(field) ?? ''));
    try {
      const body = JSON.stringify({ user_name, name, password });
      const answer = await fetch('/v1/invitation', { method: 'POST', headers, body });
      if (!answer.ok) return setFault(await messageIn(answer));
      const isMade = !byPasskey || (await makePasskey(user_name));
      beginSignedIn();
      go(isMade ? '/' : '/settings', true);
    } catch {
      setFault(t('no-network'));
    }
  };

  if (!invited) return fault ? <Card title={t('invitation-over')}>{<p class="quiet">{fault}</p>}</Card> : <Loading />;
  return (
    <Card title={t('join-company', { company: invited.company || 'Hansard' })}>
      <form class="fields" onSubmit={event => void submit(event)}>
        <label>
          {t('profile-name')}
          <input name="name" required defaultValue={invited.name} maxlength={128} autocomplete="name" />
        </label>
        <label>
          {t('user-name-to-be')}
          <input name="user_name" required defaultValue={invited.email} maxlength={256} autocomplete="username" />
        </label>
        {!byPasskey && (
          <label>
            {t('password')}
            <input name="password" type="password" required minlength={SHORTEST} autocomplete="new-password" />
            <small>{t('password-hint', { characters: SHORTEST })}</small>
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
          {t('join')}
        </button>
      </form>
    </Card>
  );
}

/** If this fails, the user is still signed in, and can choose a password. */
async function makePasskey(label = ''): Promise<boolean> {
  try {
    await addPasskey(label);
    return true;
  } catch (error) {
    tell(error);
    return false;
  }
}

async function messageIn(answer: Response): Promise<string> {
  return textOf(faultOf(await answer.json().catch(() => undefined))) || t('sign-in-failed');
}
