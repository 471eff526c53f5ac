// The thread panel: a thread's messages, and a composer for replies.
import type { VNode } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { DropZone } from '../files/attach.tsx';
import { Composer } from '../room/composer.tsx';
import { MessageList } from '../room/message-list.tsx';
import { OpenRoom, openedRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { Failed, Loading } from '../ui/states.tsx';
import { writingExtras } from '../writing/lazy.ts';

export function Thread({ room, seq }: { room: string; seq: number }): VNode {
  const open = useMemo(() => new OpenRoom(room, seq), [room, seq]);
  useEffect(() => () => open.close(), [open]);
  const sought = openedRoom(room)?.targetReply;
  useEffect(() => {
    if (!sought?.value) return;
    void open.show(sought.value);
    sought.value = 0;
  }, [open, sought?.value]);
  const state = open.state.value;
  const extras = writingExtras.value;
  return (
    <DropZone as="div" class="thread" place={open.writingPlace}>
      {extras && hasLevel3.value && <extras.FollowBar open={open} />}
      {extras && <extras.HistoryUnavailable open={open} />}
      {state === 'ready' ? (
        <MessageList key={open.reloads.value} open={open} />
      ) : typeof state === 'object' ? (
        <Failed text={state.refused} retry={() => open.reset()} />
      ) : (
        <Loading />
      )}
      <div class="room-foot">
        <Composer open={open} />
      </div>
    </DropZone>
  );
}
