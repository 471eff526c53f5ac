// Loads a conversation for an auditor as it was at a given time, starting from the newest entry.
import { useEffect, useState } from 'preact/hooks';
import type { ListTalkResponseJson, LookJson, ParticipantJson, TalkEntryJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { GapJson } from '../../shared/messages.ts';
import { messageOf } from '../room/open-room.ts';
import { call } from '../session.ts';
import { prefetchPeople } from './pages.ts';

const PAGE = 200;
/** Greater than every seq. */
export const END = String(Number.MAX_SAFE_INTEGER);

export interface View {
  /** An ISO 8601 time. Empty means now. */
  at: string;
  /** Whether to include edited and deleted messages with their original text. */
  asWritten: boolean;
  /** The seq to open the conversation at. 0 means the newest entry. */
  near: number;
}

export interface Reading {
  entries: TalkEntryJson[];
  gaps: GapJson[];
  /** The first loaded seq. 1 at the start of the conversation. */
  from: number;
  /** The last loaded seq. */
  to: number;
  head: number;
  people: ParticipantJson[];
  peopleCount: number;
}

export interface Conversation {
  reading: Reading | undefined;
  fault: string;
  older(): void;
  newer(): void;
}

export function useConversation(look: LookJson, room: string, { at, asWritten, near }: View): Conversation {
  const [reading, setReading] = useState<Reading>();
  const [fault, setFault] = useState('');
  const read = async (place: object, withPeople = false): Promise<ListTalkResponseJson> => {
    const body = { look, room, asWritten, ...(at ? { at } : {}), pageSize: PAGE, withPeople, ...place };
    const page = await call<ListTalkResponseJson>('AuditService/ListTalk', body);
    const { entries = [], people = [] } = page;
    prefetchPeople([
      ...entries.flatMap(({ event }) => [event?.sender, event?.person]),
      ...people.map(({ person }) => person),
    ]);
    return page;
  };
  const begin = async (): Promise<Reading> => {
    const page = await read({ beforeSeq: near ? String(near + PAGE / 2) : END }, true);
    const { entries = [], gaps = [], people = [], peopleCount = '0', headSeq = '0' } = page;
    return { entries, gaps, people, ...rangeOf(page), head: Number(headSeq), peopleCount: Number(peopleCount) };
  };
  const more = async (current: Reading, isNewer: boolean): Promise<Reading> => {
    const page = await read(isNewer ? { afterSeq: String(current.to) } : { beforeSeq: String(current.from) });
    const { entries = [], gaps = [] } = page;
    const { from, to } = rangeOf(page);
    return {
      ...current,
      entries: isNewer ? [...current.entries, ...entries] : [...entries, ...current.entries],
      gaps: [...current.gaps, ...gaps],
      from: isNewer ? current.from : from,
      to: isNewer ? to || current.head : current.to,
    };
  };
  const failed = (error: unknown): void => setFault(messageOf(error));
  useEffect(() => {
    let isCurrent = true;
    setFault('');
    begin().then(
      found => isCurrent && setReading(found),
      error => isCurrent && failed(error),
    );
    return () => {
      isCurrent = false;
    };
  }, [look, room, at, asWritten, near]);
  return {
    reading,
    fault,
    older: () => void (reading && more(reading, false).then(setReading, failed)),
    newer: () => void (reading && more(reading, true).then(setReading, failed)),
  };
}

/** Returns a page's seq range. An empty page means the start of the conversation. */
const rangeOf = ({ fromSeq = '0', toSeq = '0' }: ListTalkResponseJson): { from: number; to: number } => ({
  from: Number(fromSeq) || 1,
  to: Number(toSeq),
});
