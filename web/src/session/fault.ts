// What a google.rpc.Status means for whoever sent the request.
import type { StatusJson } from '../gen/google/rpc/status_pb.ts';

export interface Fault {
  code: number;
  /** The stable reason, such as `NOT_MEMBER`; empty where something before the routers answered. */
  reason: string;
  message: string;
  /** What the rule that refuses says to whoever wrote it. */
  note?: string;
  /** Milliseconds after which trying again makes sense. */
  after?: number;
}

/** The outcome is unknown: the same request goes again, with the same id. */
const UNKNOWN = new Set([1, 2, 4, 10, 13, 14]);
const RESOURCE_EXHAUSTED = 8;
export const PERMISSION_DENIED = 7;
export const UNAUTHENTICATED = 16;
/** The reason by which a router says that the person has to accept a notice first. */
export const NOTICE = 'NOTICE_NOT_ACCEPTED';
/** And that its office is cut off from what a call needs. */
export const ALONE = 'OFFICE_ALONE';

export function faultOf(status: StatusJson | undefined): Fault {
  const fault: Fault = { code: status?.code ?? 2, reason: '', message: status?.message ?? '' };
  for (const detail of (status?.details ?? []) as Record<string, unknown>[]) {
    if (typeof detail.reason === 'string') fault.reason = detail.reason;
    const { note } = (detail.metadata ?? {}) as Record<string, string>;
    if (note) fault.note = note;
    if (typeof detail.retryDelay === 'string') fault.after = milliseconds(detail.retryDelay);
  }
  return fault;
}

/** Whether the same request is to be sent again; else it was refused for good. */
export function isPassing(fault: Fault): boolean {
  return UNKNOWN.has(fault.code) || (fault.code === RESOURCE_EXHAUSTED && fault.after !== undefined);
}

/** A ProtoJSON duration, such as `0.350s`. */
export function milliseconds(duration: string | undefined): number {
  return duration ? Number.parseFloat(duration) * 1000 : 0;
}

/** The rules want to know whether it is meant: it goes through with a yes. */
export const CONFIRM = 'CONFIRM';
/** Somebody looks at it first; it is not lost, and comes by itself once they let it through. */
export const HELD = 'HELD_FOR_REVIEW';

export class Refused extends Error {
  readonly fault: Fault;
  constructor(fault: Fault) {
    super(fault.message);
    this.fault = fault;
  }
}
