// Passkeys through WebAuthn, provided by the browser or by a password manager.
import { Refused } from '../session/fault.ts';
import { post } from './ways.ts';
import { t } from './words.ts';

export const hasPasskeys = 'PublicKeyCredential' in window && 'parseCreationOptionsFromJSON' in PublicKeyCredential;

/** Creates and registers a passkey for the current user. `label` is the name that the user gives it. */
export async function addPasskey(label: string): Promise<void> {
  const asked = await post('/v1/account/passkey/begin', {});
  const publicKey = PublicKeyCredential.parseCreationOptionsFromJSON(await asked.json());
  const made = await answerOf(navigator.credentials.create({ publicKey }));
  const said = made.response as AuthenticatorAttestationResponse;
  const response = {
    clientDataJSON: encoded(said.clientDataJSON),
    authenticatorData: encoded(said.getAuthenticatorData()),
    publicKey: encoded(said.getPublicKey() ?? new ArrayBuffer(0)),
    publicKeyAlgorithm: said.getPublicKeyAlgorithm(),
  };
  await post('/v1/account/passkey/finish', { id: encoded(made.rawId), type: made.type, response, label });
}

export async function signInByPasskey(): Promise<void> {
  const asked = await post('/v1/sign-in/passkey/begin', {});
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(await asked.json());
  const used = await answerOf(navigator.credentials.get({ publicKey }));
  const said = used.response as AuthenticatorAssertionResponse;
  const response = {
    clientDataJSON: encoded(said.clientDataJSON),
    authenticatorData: encoded(said.authenticatorData),
    signature: encoded(said.signature),
  };
  await post('/v1/sign-in/passkey/finish', { id: encoded(used.rawId), type: used.type, response });
}

/** Browsers do not distinguish cancellation, a timeout and a missing passkey. They report only a duplicate passkey. */
async function answerOf(asked: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const answer = await asked.catch((error: unknown) => {
    if (error instanceof DOMException && error.name === 'InvalidStateError') throw refused(t('passkey-there'));
    return null;
  });
  if (!answer) throw refused(t('no-passkey'));
  return answer as PublicKeyCredential;
}

const refused = (message: string): Refused => new Refused({ code: 1, reason: '', message });

/**
 * Encodes bytes as base64url. The credential's `toJSON` does too, but throws for credentials from password managers.
 */
function encoded(bytes: ArrayBuffer): string {
  const text = btoa(String.fromCharCode(...new Uint8Array(bytes)));
  return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}
