// The user's credentials. Revoking a credential also ends its sessions.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CredentialJson, ListCredentialsResponseJson } from '../../gen/hansard/v1/account_pb.ts';
import { dayWithin, utcDayWithin } from '../../model/time.ts';
import { hasPasskeys } from '../passkey.ts';
import { tell } from '../room/actions.ts';
import { canDraw } from '../secret.ts';
import { call, loadOffices, request, signOut } from '../session.ts';
import { post, readWays, type Ways } from '../ways.ts';
import { t } from '../words.ts';
import { NewPasskey } from './new-passkey.tsx';
import { NewToken } from './new-token.tsx';
import { ChangePassword } from './password.tsx';

export function Credentials(): VNode {
  const [asked, ask] = useState(0);
  const [ways, setWays] = useState<Ways>({});
  useEffect(() => {
    readWays().then(setWays, () => undefined);
  }, []);
  const again = (): void => ask(asked + 1);
  const endAll = (): void => {
    signOutEverywhere().catch(tell);
  };
  return (
    <section>
      <h2>{t('credentials')}</h2>
      <CredentialList person="" asked={asked} />
      <div class="buttons">
        {(ways.password || ways.passkey) && <ChangePassword onDone={again} />}
        {ways.passkey && hasPasskeys && <NewPasskey onDone={again} />}
        {canDraw && <NewToken person="" onDone={again} />}
        <button type="button" class="button" onClick={endAll}>
          {t('sign-out-everywhere')}
        </button>
      </div>
    </section>
  );
}

/** Increment `reloads` to reload the list. */
export function CredentialList({ person, asked }: { person: string; asked: number }): VNode {
  const [found, setFound] = useState<CredentialJson[]>([]);
  const read = (): void => {
    call<ListCredentialsResponseJson>('AccountService/ListCredentials', { person }).then(
      // Hide the invitations that the user created, since they sign in the invitee.
      ({ credentials = [] }) =>
        setFound(credentials.filter(({ kind }) => person || kind !== 'CREDENTIAL_KIND_INVITATION')),
      tell,
    );
  };
  useEffect(read, [person, asked]);
  const end = (id: string): void => void request('AccountService/EndCredential', { id }).then(read, tell);
  return (
    <ul class="lines">
      {found.map(({ id = '', kind = '', label, lastUsed, expires }) => (
        <li key={id}>
          <div>
            <strong>{label || t('credential', { kind })}</strong>
            <small>
              {[
                t('credential', { kind }),
                lastUsed && t('last-used', { day: utcDayWithin(Date.parse(lastUsed)) }),
                expires && t('until-day', { day: dayWithin(Date.parse(expires)) }),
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
  // The check needs a session, so it comes first.
  const warnings = (await offices?.unreachedWarnings()) ?? [];
  await post('/v1/session/end', { everywhere: true });
  signOut();
  offices?.showWarnings(warnings);
}
