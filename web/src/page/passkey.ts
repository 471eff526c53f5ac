// Passkeys through WebAuthn, provided by the browser or by a password manager.
import { Refused } from '../session/fault.ts';
import { post } from './sign-in-methods.ts';
import { loadTranslations, t } from './words.ts';

await loadTranslations(import.meta.glob<string>('./passkey/words/*.ftl', { query: '?raw', import: 'default' }));

/** Creates and registers a passkey for the current user. `label` is the name that the user gives it. */
export async function addPasskey(label: string): Promise<void> {
  const challenge = await post('/v1/account/passkey/begin', {});
  const publicKey = PublicKeyCredential.parseCreationOptionsFromJSON(await challenge.json());
  const credential = await awaitCredential(navigator.credentials.create({ publicKey }));
  const attestation = credential.response as AuthenticatorAttestationResponse;
  const response = {
    clientDataJSON: base64Url(attestation.clientDataJSON),
    authenticatorData: base64Url(attestation.getAuthenticatorData()),
    publicKey: base64Url(attestation.getPublicKey() ?? new ArrayBuffer(0)),
    publicKeyAlgorithm: attestation.getPublicKeyAlgorithm(),
  };
  await post('/v1/account/passkey/finish', { id: base64Url(credential.rawId), type: credential.type, response, label });
}

export async function signInByPasskey(): Promise<void> {
  const challenge = await post('/v1/sign-in/passkey/begin', {});
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(await challenge.json());
  const credential = await awaitCredential(navigator.credentials.get({ publicKey }));
  const assertion = credential.response as AuthenticatorAssertionResponse;
  const response = {
    clientDataJSON: base64Url(assertion.clientDataJSON),
    authenticatorData: base64Url(assertion.authenticatorData),
    signature: base64Url(assertion.signature),
  };
  await post('/v1/sign-in/passkey/finish', { id: base64Url(credential.rawId), type: credential.type, response });
}

/** Browsers do not distinguish cancellation, a timeout and a missing passkey. They report only a duplicate passkey. */
async function awaitCredential(pending: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const credential = await pending.catch((error: unknown) => {
    if (error instanceof DOMException && error.name === 'InvalidStateError') throw refused(t('passkey-there'));
    return null;
  });
  if (!credential) throw refused(t('no-passkey'));
  return credential as PublicKeyCredential;
}

const refused = (message: string): Refused => new Refused({ code: 1, reason: '', message });

/**
 * Encodes bytes as base64url. The credential's `toJSON` does too, but throws for credentials from password managers.
 */
function base64Url(bytes: ArrayBuffer): string {
  const text = btoa(String.fromCharCode(...new Uint8Array(bytes)));
  return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}
