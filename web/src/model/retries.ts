import { isRetryable, Refused } from '../session/fault.ts';

/** Whether a change was refused permanently. Its request id would repeat that refusal, so a new attempt needs a new id. */
export const isFinal = (error: unknown): boolean => error instanceof Refused && !isRetryable(error.fault);
