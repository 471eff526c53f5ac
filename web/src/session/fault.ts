// Interprets a `google.rpc.Status` for the sender of a request.
import type { StatusJson } from '../gen/google/rpc/status_pb.ts';

export interface Fault {
  code: number;
  /** The stable reason, such as `NOT_MEMBER`. Empty if the response came from a proxy in front of the routers. */
  reason: string;
  message: string;
  /** The note of the policy rule that refused the request. */
  note?: string;
  /** The secret for a second factor that the user must set up. */
  secret?: string;
  /** The delay before a retry, in milliseconds. */
  after?: number;
}

/** The codes for an unknown outcome. The request is retried with the same id. */
export const UNKNOWN_OUTCOME = new Set([1, 2, 4, 10, 13, 14]);
/** Refusals that shards do not store, and that therefore say nothing about an earlier attempt. */
export const UNSTORED = /^(HISTORY_UNAVAILABLE|LEVEL_TOO_LOW|NOT_FOUNDED|ROOM_CLOSED|TOO_MANY_TODAY)$/;
export const UNAVAILABLE = 14;
const RESOURCE_EXHAUSTED = 8;
export const PERMISSION_DENIED = 7;
export const UNAUTHENTICATED = 16;
/** The user must accept a notice first. */
export const NOTICE = 'NOTICE_NOT_ACCEPTED';
/** The router's office is isolated, and cannot reach the shard that the call needs. */
export const OFFICE_ISOLATED = 'OFFICE_ALONE';
/** The call needs archived history, which the servers cannot read now. */
export const HISTORY_UNAVAILABLE = 'HISTORY_UNAVAILABLE';

export function faultOf(status: StatusJson | undefined): Fault {
  const fault: Fault = { code: status?.code ?? 2, reason: '', message: status?.message ?? '' };
  for (const detail of (status?.details ?? []) as Record<string, unknown>[]) {
    if (typeof detail.reason === 'string') fault.reason = detail.reason;
    const { note, totp_secret } = (detail.metadata ?? {}) as Record<string, string>;
    if (note) fault.note = note;
    if (totp_secret) fault.secret = totp_secret;
    if (typeof detail.retryDelay === 'string') fault.after = milliseconds(detail.retryDelay);
  }
  return fault;
}

/** Whether the same request should be retried. Otherwise it was permanently refused. */
export function isRetryable(fault: Fault): boolean {
  return UNKNOWN_OUTCOME.has(fault.code) || (fault.code === RESOURCE_EXHAUSTED && fault.after !== undefined);
}

/** Converts a ProtoJSON duration, such as `0.350s`, to milliseconds. */
export function milliseconds(duration: string | undefined): number {
  return duration ? Number.parseFloat(duration) * 1000 : 0;
}

/** The policy requires confirmation. The request succeeds if it is resent as confirmed. */
export const CONFIRM = 'CONFIRM';
/** The message is held for review. It is delivered automatically once a reviewer releases it. */
export const HELD = 'HELD_FOR_REVIEW';

export class Refused extends Error {
  readonly fault: Fault;
  constructor(fault: Fault) {
    super(fault.message);
    this.fault = fault;
  }
}

export function isHistoryUnavailable(error: unknown): boolean {
  return error instanceof Refused && error.fault.reason === HISTORY_UNAVAILABLE;
}
