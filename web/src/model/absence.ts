import type { AbsenceJson } from '../gen/hansard/v1/person_pb.ts';

/** The absence if it holds at this time. People are also told of their own one that is only planned. */
export function absenceAt(absence: AbsenceJson | undefined, now: number): AbsenceJson | undefined {
  const { from = '', until = '' } = absence ?? {};
  return Date.parse(from) > now || Date.parse(until) <= now ? undefined : absence;
}
