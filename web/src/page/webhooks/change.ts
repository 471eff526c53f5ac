// Sends a change to a webhook. A retry repeats the request id and the secret, so the secret shown is the one stored.
import { useRef } from 'preact/hooks';
import type { HookJson } from '../../gen/hansard/v1/hook_pb.ts';
import { isRetryable, Refused } from '../../session/fault.ts';
import { generateId } from '../../shared/id.ts';
import { base64, generateBytes, hashOf } from '../secret.ts';
import { call } from '../session.ts';
import { t } from '../words.ts';

/** The reasons whose message from the server is written for the command line. */
const REWORDED: Record<string, string> = {
  HOOK_UNKNOWN: 'hook-unknown',
  HOOK_TARGET_NOT_ALLOWED: 'hook-target-not-allowed',
};

export const isIncoming = ({ kind }: HookJson): boolean => kind === 'HOOK_KIND_INCOMING';

interface Attempt {
  /** The request's fields as JSON. Other fields make another request. */
  key: string;
  requestId: string;
  bytes: Uint8Array<ArrayBuffer>;
}

/**
 * Returns a function that calls the method. If the change sets a secret for `secretOf`, the function resolves to what
 * the user must copy: an incoming webhook's URL, or else the signing secret.
 */
export function useChange(method: string): (fields: object, secretOf?: HookJson) => Promise<string> {
  const attempt = useRef<Attempt | undefined>(undefined);
  return async (fields, secretOf) => {
    const key = JSON.stringify(fields);
    if (attempt.current?.key !== key) attempt.current = { key, requestId: generateId(), bytes: generateBytes() };
    const { requestId, bytes } = attempt.current;
    const [secret, text] = secretOf ? await encodeSecret(secretOf, bytes) : [{}, ''];
    try {
      await call(`HookService/${method}`, { requestId, ...fields, ...secret });
      return text;
    } catch (error) {
      if (!(error instanceof Refused) || isRetryable(error.fault)) throw error;
      // A refused request id stays refused, even after the cause is gone.
      attempt.current = undefined;
      const reworded = REWORDED[error.fault.reason];
      if (!reworded) throw error;
      throw new Refused({ ...error.fault, reason: '', message: t(reworded, { target: targetOf(secretOf) }) });
    }
  };
}

async function encodeSecret(hook: HookJson, bytes: Uint8Array<ArrayBuffer>): Promise<[fields: object, text: string]> {
  if (!isIncoming(hook)) return [{ signingSecret: base64(bytes) }, `whsec_${base64(bytes)}`];
  const hex = Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');
  return [{ secretHash: await hashOf(bytes) }, `${location.origin}/hooks/${hook.room}${hex}`];
}

/** Returns the scheme, host and port, which are what an operator allows. The path may contain a secret. */
const targetOf = ({ url = '' }: HookJson = {}): string => (URL.canParse(url) ? new URL(url).origin : url);
