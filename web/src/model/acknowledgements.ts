// A room's requests to confirm a message, kept current by its events.
import type { AcknowledgementRequestJson } from '../gen/hansard/v1/acknowledgement_pb.ts';
import type { EventJson } from '../shared/news.ts';

/** By the seq of the message. */
export type Requests = ReadonlyMap<string, AcknowledgementRequestJson>;

/** An event that a request has counted already changes nothing, so lists and events may come in any order. */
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
