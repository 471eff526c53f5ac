// Lists public rooms to join, and archived rooms.
import { Archive, Hash } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RoomJson } from '../gen/hansard/v1/room_pb.ts';
import { matches } from '../model/find.ts';
import { invitedRooms, publicRooms } from './directory.ts';
import { join } from './room/unknown-room.tsx';
import { route } from './route.ts';
import { rooms as ownRooms, roomOf } from './session.ts';
import { Icon } from './ui/icon.tsx';
import { Page } from './ui/page.tsx';
import { Empty, Loading } from './ui/states.tsx';
import { Line } from './ui/text.tsx';
import { t } from './words.ts';

export function Browse(): VNode {
  const [rooms, setRooms] = useState<RoomJson[]>();
  const [query, setQuery] = useState('');
  const [invited, setInvited] = useState<RoomJson[]>([]);
  useEffect(() => {
    publicRooms().then(setRooms, () => setRooms([]));
    invitedRooms().then(setInvited, () => undefined);
  }, []);
  const inArchive = route()[1] === 'archived';
  // For the user's own rooms, use the live state, which also includes private archived rooms.
  const own = ownRooms.value
    .filter(room => room.archived || room.visibility === 'VISIBILITY_PUBLIC')
    .map(
      ({ id, name, topic, members, archived = false }): RoomJson => ({
        id,
        name,
        topic,
        members: String(members),
        archived,
      }),
    );
  const found = rooms
    ?.filter(({ id = '' }) => !roomOf(id).peek())
    .concat(own)
    .filter(({ archived = false }) => archived === inArchive)
    .filter(({ name = '', topic = '' }) => matches(name, query) || matches(topic, query))
    .sort((a, b) => Number(b.members) - Number(a.members));
  return (
    <Page title={t(inArchive ? 'archived-rooms' : 'browse')}>
      {found ? (
        <>
          {!inArchive && invited.length > 0 && (
            <section>
              <h2>{t('invited-back')}</h2>
              <ul class="cards">
                {invited.map(room => (
                  <Card key={room.id} room={room} />
                ))}
              </ul>
            </section>
          )}
          <input
            type="search"
            class="filter"
            aria-label={t('filter-rooms')}
            placeholder={t('filter-rooms')}
            value={query}
            onInput={event => setQuery(event.currentTarget.value)}
          />
          <p>
            <a href={inArchive ? '/browse' : '/browse/archived'}>{t(inArchive ? 'browse' : 'archived-rooms')}</a>
          </p>
          {found.length ? (
            <ul class="cards">
              {found.map(room => (
                <Card key={room.id} room={room} />
              ))}
            </ul>
          ) : (
            <Empty title={t('nothing-found')} text={query || inArchive ? '' : t('no-public-rooms')} />
          )}
        </>
      ) : (
        <Loading />
      )}
    </Page>
  );
}

function Card({ room }: { room: RoomJson }): VNode {
  const id = room.id as string;
  const isOwn = roomOf(id).value !== undefined;
  return (
    <li>
      <Icon of={room.archived ? Archive : Hash} />
      <div>
        <h2>
          <a href={`/rooms/${id}`}>{room.name}</a>
        </h2>
        {room.topic && (
          <p>
            <Line text={room.topic} />
          </p>
        )}
        <small>{t('members', { members: Number(room.members ?? 0) })}</small>
      </div>
      {isOwn || room.archived ? (
        <a class="button" href={`/rooms/${id}`}>
          {t('open')}
        </a>
      ) : (
        <button type="button" class="button primary" onClick={() => join(id)}>
          {t('join')}
        </button>
      )}
    </li>
  );
}
