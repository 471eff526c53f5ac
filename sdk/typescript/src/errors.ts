// The SDK's error type, and the interpretation of a router's `google.rpc.Status`.
import { anyUnpack, type Duration } from '@bufbuild/protobuf/wkt';
import { ErrorInfoSchema, RetryInfoSchema } from './gen/google/rpc/error_details_pb.js';
import type { Status } from './gen/google/rpc/status_pb.js';

/**
 * - `refused`: the cluster refused the request, which had no effect.
 * - `unknown`: the request may or may not have taken effect. Repeat it with the error's `requestId` to find out.
 * - `unauthenticated`: the token is missing or was rejected.
 * - `unreachable`: `connect` reached no router before its deadline, or a list lacks the rooms of an isolated office.
 * - `invalid`: an argument is wrong. Nothing was sent.
 * - `closed`: the client was closed.
 */
export type ErrorKind = 'refused' | 'unknown' | 'unauthenticated' | 'unreachable' | 'invalid' | 'closed';

export interface ErrorDetails {
  reason?: string | undefined;
  code?: number | undefined;
  metadata?: Readonly<Record<string, string>> | undefined;
  requestId?: string | undefined;
  cause?: unknown;
}

/** Every failure of the SDK. Base decisions on `kind` and `reason`, never on the message. */
export class HansardError extends Error {
  override readonly name = 'HansardError';
  readonly kind: ErrorKind;
  /** The server's stable reason, such as `NOT_MEMBER`. */
  readonly reason: string | undefined;
  /** The server's gRPC status code. */
  readonly code: number | undefined;
  /** The server's details, under keys such as `limit` or `note`. */
  readonly metadata: Readonly<Record<string, string>>;
  /** The id of the failed request, if it has one. */
  readonly requestId: string | undefined;

  constructor(kind: ErrorKind, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.kind = kind;
    this.reason = details.reason;
    this.code = details.code;
    this.metadata = details.metadata ?? {};
    this.requestId = details.requestId;
  }
}

/** A decoded `google.rpc.Status`. */
export interface Fault {
  code: number;
  message: string;
  reason?: string;
  metadata?: Record<string, string>;
  retryMs?: number;
}

const UNKNOWN = 2;
const RESOURCE_EXHAUSTED = 8;
export const UNAUTHENTICATED = 16;
/** CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, ABORTED, INTERNAL and UNAVAILABLE. */
const UNKNOWN_OUTCOMES: readonly number[] = [1, UNKNOWN, 4, 10, 13, 14];
const UNSTORED = new Set<string | undefined>([
  'HISTORY_UNAVAILABLE',
  'LEVEL_TOO_LOW',
  'NOT_FOUNDED',
  'ROOM_CLOSED',
  'TOO_MANY_TODAY',
]);

export function faultOf(status: Status | undefined): Fault {
  const fault: Fault = { code: status?.code ?? UNKNOWN, message: status?.message ?? 'the router gave no reason' };
  for (const detail of status?.details ?? []) {
    const info = anyUnpack(detail, ErrorInfoSchema);
    if (info) {
      fault.reason = info.reason;
      fault.metadata = info.metadata;
    }
    const retry = anyUnpack(detail, RetryInfoSchema);
    if (retry) fault.retryMs = milliseconds(retry.retryDelay);
  }
  return fault;
}

/**
 * Whether to repeat the request with the same id. A rejected token says nothing about earlier attempts, and the router
 * is about to end that session, so the next session decides.
 */
export function isRetryable({ code, retryMs }: Fault): boolean {
  if (code === RESOURCE_EXHAUSTED) return retryMs !== undefined;
  return code === UNAUTHENTICATED || UNKNOWN_OUTCOMES.includes(code);
}

/** Whether the attempt may have taken effect. */
export function isUnknownOutcome({ code }: Fault): boolean {
  return UNKNOWN_OUTCOMES.includes(code);
}

/** Whether shards do not store this refusal, so that it says nothing about an earlier attempt. */
export function isUnstoredRefusal({ reason }: Fault): boolean {
  return UNSTORED.has(reason);
}

/** Converts a final status to an error. */
export function refusal(fault: Fault, requestId?: string): HansardError {
  const kind = fault.code === UNAUTHENTICATED ? 'unauthenticated' : 'refused';
  return new HansardError(kind, describeFault(fault), { ...fault, requestId });
}

export function describeFault({ reason, message }: Fault): string {
  return reason ? `${message} (${reason})` : message;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function milliseconds(duration: Duration | undefined): number {
  return duration ? Number(duration.seconds) * 1000 + duration.nanos / 1e6 : 0;
}
