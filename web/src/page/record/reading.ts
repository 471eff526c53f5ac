// Loads a conversation for an auditor as it was at a given time, starting from the newest entry.
import { useEffect, useState } from 'preact/hooks';
import type { ListTalkResponseJson, LookJson, ParticipantJson, TalkEntryJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { GapJson } from '../../shared/news.ts';
import { messageOf } from '../room/open-room.ts';
import { call } from '../session.ts';
import { meet } from './pages.ts';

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

export interface Talk {
  reading: Reading | undefined;
  /** The error message, if loading failed. */
  fault: string;
  older(): void;
  newer(): void;
}

export function useTalk(look: LookJson, room: string, { at, asWritten, near }: View): Talk {
  const [reading, setReading] = useState<Reading>();
  const [fault, setFault] = useState('');
  const read = async (place: object, withPeople = false): Promise<ListTalkResponseJson> => {
    const body = { look, room, asWritten, ...(at ? { at } : {}), pageSize: PAGE, withPeople, ...place };
    const page = await call<ListTalkResponseJson>('AuditService/ListTalk', body);
    const { entries = [], people = [] } = page;
    meet([...entries.flatMap(({ event }) => [event?.sender, event?.person]), ...people.map(({ person }) => person)]);
    return page;
  };
  const begin = async (): Promise<Reading> => {
    const page = await read({ beforeSeq: near ? String(near + PAGE / 2) : END }, true);
    const { entries = [], gaps = [], people = [], peopleCount = '0', headSeq = '0' } = page;
    return { entries, gaps, people, ...ends(page), head: Number(headSeq), peopleCount: Number(peopleCount) };
  };
  const more = async (now: Reading, isNewer: boolean): Promise<Reading> => {
    const page = await read(isNewer ? { afterSeq: String(now.to) } : { beforeSeq: String(now.from) });
    const { entries = [], gaps = [] } = page;
    const { from, to } = ends(page);
    return {
      ...now,
      entries: isNewer ? [...now.entries, ...entries] : [...entries, ...now.entries],
      gaps: [...now.gaps, ...gaps],
      from: isNewer ? now.from : from,
      to: isNewer ? to || now.head : now.to,
    };
  };
  const failed = (error: unknown): void => setFault(messageOf(error));
  useEffect(() => {
    let isWanted = true;
    setFault('');
    begin().then(
      found => isWanted && setReading(found),
      error => isWanted && failed(error),
    );
    return () => {
      isWanted = false;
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
const ends = ({ fromSeq = '0', toSeq = '0' }: ListTalkResponseJson): { from: number; to: number } => ({
  from: Number(fromSeq) || 1,
  to: Number(toSeq),
});
