import { isRetryable, Refused } from '../session/fault.ts';

/** Whether a change was refused permanently. A new attempt needs a new request id, or it is refused too. */
export const isFinal = (error: unknown): boolean => error instanceof Refused && !isRetryable(error.fault);
