// Secrets are generated in the browser. The server receives only their hashes.

export interface Secret {
  /** The secret as used in a token or an invitation link. */
  text: string;
  /** The SHA-256 hash in Base64, as ProtoJSON encodes bytes. */
  hash: string;
}

export async function generateSecret(): Promise<Secret> {
  const bytes = generateBytes();
  const plain = base64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return { text: `hansard_${plain}`, hash: await hashOf(bytes) };
}

export const generateBytes = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(32));

export const hashOf = async (bytes: Uint8Array<ArrayBuffer>): Promise<string> =>
  base64(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)));

export function base64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/** Web Crypto is available only over HTTPS and on localhost. */
export const canGenerateSecrets = crypto.subtle !== undefined;
