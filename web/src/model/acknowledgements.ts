// A room's read confirmation requests, updated from the room's events.
import type { AcknowledgementRequestJson } from '../gen/hansard/v1/acknowledgement_pb.ts';
import type { EventJson } from '../shared/messages.ts';

/** Keyed by the message's seq. */
export type Requests = ReadonlyMap<string, AcknowledgementRequestJson>;

/**
 * Applies an event. Events that a request already includes are ignored, so lists and events may arrive in any order.
 */
export function withEvent(requests: Requests, event: EventJson, me: string): Requests {
  const { kind, room = '', seq: headSeq = '', targetSeq: seq = '', due = '', time = '', sender } = event;
  const known = requests.get(seq);
  if (Number(headSeq) <= Number(known?.headSeq ?? 0)) return requests;
  if (kind === 'acknowledgement_asked') return new Map(requests).set(seq, { ...known, room, seq, due, headSeq });
  if (kind !== 'acknowledged' || !known) return requests;
  const acknowledgements = String(Number(known.acknowledgements ?? 0) + 1);
  return new Map(requests).set(seq, {
    ...known,
    acknowledgements,
    headSeq,
    ...(sender === me && { acknowledged: time }),
  });
}
