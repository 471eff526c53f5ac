import type { Fault } from '../session/fault.ts';

/** A cluster that archives history forgets request ids after 90 days, and would then apply a retry again. */
const MAX_RETRY_AGE_MS = 30 * 86_400_000;

/** The client's own refusal to retry a change without asking the user. */
export const TOO_OLD: Fault = { code: 9, reason: 'TOO_OLD_TO_RETRY', message: '' };

export const isTooOld = (since: number): boolean => Date.now() - since > MAX_RETRY_AGE_MS;
