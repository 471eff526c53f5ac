// The user's credentials. Revoking a credential also ends its sessions.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CredentialJson, ListCredentialsResponseJson } from '../../gen/hansard/v1/account_pb.ts';
import { dayInSentence, utcDayInSentence } from '../../model/time.ts';
import { showError } from '../room/actions.ts';
import { canGenerateSecrets } from '../secret.ts';
import { call, level, loadOffices, request, signOut } from '../session.ts';
import { hasPasskeys, post, readSignInMethods, type SignInMethods } from '../sign-in-methods.ts';
import { t } from '../words.ts';
import { NewPasskey } from './new-passkey.tsx';
import { NewSecondFactor } from './new-second-factor.tsx';
import { NewToken } from './new-token.tsx';
import { ChangePassword } from './password.tsx';

export function Credentials(): VNode {
  const [reloads, setReloads] = useState(0);
  const [methods, setMethods] = useState<SignInMethods>({});
  useEffect(() => {
    readSignInMethods().then(setMethods, () => undefined);
  }, []);
  const reload = (): void => setReloads(reloads + 1);
  const endAll = (): void => {
    signOutEverywhere().catch(showError);
  };
  return (
    <section>
      <h2>{t('credentials')}</h2>
      <CredentialList person="" reloads={reloads} />
      <div class="buttons">
        {(methods.password || methods.passkey) && <ChangePassword onDone={reload} />}
        {methods.passkey && hasPasskeys && <NewPasskey onDone={reload} />}
        {(methods.password || methods.ldap) && level.value >= 5 && <NewSecondFactor onDone={reload} />}
        {canGenerateSecrets && <NewToken person="" onDone={reload} />}
        <button type="button" class="button" onClick={endAll}>
          {t('sign-out-everywhere')}
        </button>
      </div>
    </section>
  );
}

/** Increment `reloads` to reload the list. */
export function CredentialList({ person, reloads }: { person: string; reloads: number }): VNode {
  const [found, setFound] = useState<CredentialJson[]>([]);
  const read = (): void => {
    call<ListCredentialsResponseJson>('AccountService/ListCredentials', { person }).then(
      // Hide the invitations that the user created, since they sign in the invitee.
      ({ credentials = [] }) =>
        setFound(credentials.filter(({ kind }) => person || kind !== 'CREDENTIAL_KIND_INVITATION')),
      showError,
    );
  };
  useEffect(read, [person, reloads]);
  const end = (id: string): void => void request('AccountService/EndCredential', { id }).then(read, showError);
  return (
    <ul class="lines">
      {found.map(({ id = '', kind = '', label, lastUsed, expires }) => (
        <li key={id}>
          <div>
            <strong>{label || t('credential', { kind })}</strong>
            <small>
              {[
                t('credential', { kind }),
                lastUsed && t('last-used', { day: utcDayInSentence(Date.parse(lastUsed)) }),
                expires && t('until-day', { day: dayInSentence(Date.parse(expires)) }),
              ]
                .filter(Boolean)
                .join(' · ')}
            </small>
          </div>
          <button type="button" class="link" onClick={() => end(id)}>
            {t('end-credential')}
          </button>
        </li>
      ))}
    </ul>
  );
}

async function signOutEverywhere(): Promise<void> {
  const offices = await loadOffices();
  // Check for unreachable offices before signing out, because the check needs a session.
  const warnings = (await offices?.unreachedWarnings()) ?? [];
  await post('/v1/session/end', { everywhere: true });
  signOut();
  offices?.showWarnings(warnings);
}
