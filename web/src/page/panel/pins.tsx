import { useSignalEffect } from '@preact/signals';
import { PinOff } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListPinsResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import type { EventJson } from '../../shared/messages.ts';
import { isWritable, showError } from '../room/actions.ts';
import { messageOf, type OpenRoom } from '../room/open-room.ts';
import { call, erased, isErased, request, roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { Empty, Failed, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { Excerpt } from './excerpt.tsx';

export function Pins({ open }: { open: OpenRoom }): VNode {
  const [pins, setPins] = useState<EventJson[]>();
  const [fault, setFault] = useState('');
  const rows = open.rows.value;
  const changed = rows.findLast(({ event }) => event.kind === 'pinned' || event.kind === 'unpinned')?.seq;
  const read = (): void => {
    setFault('');
    call<ListPinsResponseJson>('MessageService/ListPins', { room: open.id }).then(
      ({ events = [] }) => setPins(events),
      (error: unknown) => setFault(messageOf(error)),
    );
  };
  useEffect(read, [open, changed]);
  useSignalEffect(() => {
    if (erased.value.length) setPins(now => now?.filter(({ seq }) => !isErased(open.id, seq)));
  });
  const room = roomOf(open.id).value;
  const mayPin = isWritable(open.id) && room?.role !== 'ROLE_GUEST';
  if (fault) return <Failed text={fault} retry={read} />;
  if (!pins) return <Loading />;
  if (!pins.length) return <Empty title={t('no-pins')} text={t('no-pins-text')} />;
  return (
    <ul class="excerpts">
      {pins.map(event => (
        <Excerpt key={event.seq} event={event}>
          {mayPin && (
            <button type="button" class="link" onClick={() => unpin(open.id, event.seq)}>
              <Icon of={PinOff} size={14} /> {t('unpin')}
            </button>
          )}
        </Excerpt>
      ))}
    </ul>
  );
}

function unpin(room: string, targetSeq: string | undefined): void {
  request('MessageService/PinMessage', { room, targetSeq, takeAway: true }).catch(showError);
}
