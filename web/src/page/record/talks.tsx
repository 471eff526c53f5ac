// Lists the conversations that an auditor's scopes cover.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { LookJson, ScopedRoomJson } from '../../gen/hansard/v1/audit_pb.ts';
import { matches } from '../../model/find.ts';
import { dateOf } from '../../model/time.ts';
import { messageOf } from '../room/open-room.ts';
import { RoomIcon } from '../room/title.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { Find, Findings } from './find.tsx';
import { finding } from './finding.ts';
import { ForLook } from './look.tsx';
import { meet, readAll } from './pages.ts';
import { nameOfTalk } from './talk-name.ts';

export function Talks(): VNode {
  return <ForLook>{look => <List look={look} />}</ForLook>;
}

/**
 * The list is cached per audited access, for names and for going back. A new access loads it again, which is logged.
 */
let known: { look: LookJson; rooms: Promise<ScopedRoomJson[]> } | undefined;

/** Returns a conversation's item in the list, loading the list if necessary. */
export async function findTalk(look: LookJson, room: string): Promise<ScopedRoomJson | undefined> {
  return (await readTalks(look)).find(one => one.room === room);
}

function readTalks(look: LookJson): Promise<ScopedRoomJson[]> {
  if (known?.look === look) return known.rooms;
  const rooms = readAll<ScopedRoomJson>('ListScopedRooms', 'rooms', { look });
  known = { look, rooms };
  rooms.then(
    found => meet(found.flatMap(({ pair = [] }) => pair)),
    () => {
      known = undefined;
    },
  );
  return rooms;
}

/** Shows a conversation's name, even if the auditor is not a member. */
export function TalkName({ look, room }: { look: LookJson; room: string }): VNode {
  const [talk, setTalk] = useState<ScopedRoomJson>();
  useEffect(() => {
    findTalk(look, room).then(setTalk, () => undefined);
  }, [look, room]);
  return <span title={room}>{talk ? nameOfTalk(talk) : room.slice(0, 8)}</span>;
}

function List({ look }: { look: LookJson }): VNode {
  const [rooms, setRooms] = useState<ScopedRoomJson[]>();
  const [words, setWords] = useState('');
  const [fault, setFault] = useState('');
  useEffect(() => {
    readTalks(look).then(setRooms, error => setFault(messageOf(error)));
  }, [look]);
  if (fault) return <Empty title={t('cannot-show')} text={fault} />;
  if (!rooms) return <Loading />;
  if (!rooms.length) return <Empty title={t('no-talks')} text={t('no-talks-text')} />;
  const found = rooms
    .filter(room => matches(nameOfTalk(room), words))
    .sort((a, b) => nameOfTalk(a).localeCompare(nameOfTalk(b)));
  if (finding.value) {
    return (
      <>
        <Find look={look} />
        <Findings look={look} found={finding.value} talks={rooms} />
      </>
    );
  }
  return (
    <>
      <Find look={look} />
      <input
        type="search"
        aria-label={t('filter-talks')}
        placeholder={t('filter-talks')}
        value={words}
        onInput={event => setWords(event.currentTarget.value)}
      />
      <ul class="lines">
        {found.map(talk => (
          <li key={talk.room}>
            <RoomIcon room={{ peer: talk.pair?.[0] ?? '', visibility: talk.visibility ?? 'VISIBILITY_PRIVATE' }} />
            <div>
              <a href={`/record/talks/${talk.room}`}>{nameOfTalk(talk)}</a>
              <small>
                {[
                  t('members', { members: Number(talk.members ?? 0) }),
                  talk.created && t('since-day', { day: dateOf(Date.parse(talk.created)) }),
                  t('entries', { entries: Number(talk.headSeq ?? 0) }),
                ]
                  .filter(Boolean)
                  .join(' · ')}
              </small>
            </div>
          </li>
        ))}
      </ul>
      {!found.length && <p class="quiet">{t('nothing-found')}</p>}
    </>
  );
}
