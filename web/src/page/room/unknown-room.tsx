// The page for a room that the user is not a member of. A public room can be joined, and former members see its
// history.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { plainText } from '../../model/text.ts';
import { navigate } from '../route.ts';
import { call, refresh, request, unsent } from '../session.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { showError } from './actions.ts';
import { Past } from './past.tsx';
import { UnsentRow } from './unsent.tsx';

export function UnknownRoom({ id }: { id: string }): VNode {
  return (
    <main class="scroller">
      <Past id={id} />
      {unsent.value.map(
        item => item.room === id && item.refused && <UnsentRow key={item.id} unsent={item} isContinuation={false} />,
      )}
      <JoinPrompt id={id} />
    </main>
  );
}

function JoinPrompt({ id }: { id: string }): VNode {
  const [room, setRoom] = useState<RoomJson | 'none'>();
  useEffect(() => {
    call<{ room: RoomJson }>('RoomService/GetRoom', { room: id }).then(
      response => {
        setRoom(response.room);
        if (response.room.role) refresh();
      },
      () => setRoom('none'),
    );
  }, [id]);
  if (room === 'none') {
    return <Empty title={t('no-room')} text={t('no-room-text')} action={{ label: t('to-rooms'), path: '/' }} />;
  }
  if (!room || room.role) return <Loading />;
  return (
    <Empty title={`# ${room.name ?? ''}`} text={plainText(room.topic ?? '')}>
      {Number(room.members) > 0 && <p class="quiet">{t('members', { members: Number(room.members) })}</p>}
      {room.openArchive && <p>{t('open-archive')}</p>}
      {room.archived && !room.openArchive ? (
        <p>
          {t('archived-no-join')} {t('archived-ask')}
        </p>
      ) : (
        <button type="button" class="button primary" onClick={() => join(id)}>
          {t(room.openArchive ? 'join-to-read' : 'join')}
        </button>
      )}
    </Empty>
  );
}

export function join(room: string): void {
  request('RoomService/JoinRoom', { room }).then(() => {
    refresh();
    navigate(`/rooms/${room}`);
  }, showError);
}
