// The talks in which an auditor's scopes show something.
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

/** What was read for this look, so that a talk knows its name, and the way back asks for nothing. The next look is an entry of its own. */
let known: { look: LookJson; rooms: Promise<ScopedRoomJson[]> } | undefined;

/** A talk's row in the list, read if it is not at hand. */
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

/** What a talk is called, also one in which the auditor is no member. */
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
