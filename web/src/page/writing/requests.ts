// Read confirmation requests: those in the open room, and those in all rooms that the user has yet to confirm.

import { computed, effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { AcknowledgementRequestJson } from '../../gen/hansard/v1/acknowledgement_pb.ts';
import { type Requests, withEvent } from '../../model/acknowledgements.ts';
import type { Entry } from '../../model/timeline.ts';
import type { EventJson } from '../../shared/messages.ts';
import { hasLevel3 } from '../server.ts';
import { me, rooms, roomsKnown, unacknowledgedChanges } from '../session.ts';
import { unacknowledgedCount } from './lazy.ts';
import { coalesced, followRoom, type Listed, readList } from './reading.ts';

const inRoom = signal<Requests>(new Map());

export function requestAt({ event: { room, seq = '' } }: Entry): AcknowledgementRequestJson | undefined {
  const found = inRoom.value.get(seq);
  return found?.room === room ? found : undefined;
}

/** Keeps a room's read confirmation requests current while this component is mounted. */
export function FollowRequests({ room }: { room: string }): null {
  useEffect(() => {
    if (!hasLevel3.value) return;
    let isCurrent = true;
    // Buffers the events that arrive while the list is loading, because the list may not include them.
    let buffer: EventJson[] | undefined;
    const onEvent = (event: EventJson): void => {
      if (buffer) buffer.push(event);
      else inRoom.value = withEvent(inRoom.peek(), event, me.peek());
    };
    const read = coalesced(async () => {
      const buffered: EventJson[] = [];
      buffer = buffered;
      const { items = [] } = await readList<AcknowledgementRequestJson>('ListAcknowledgementRequests', 'requests', {
        room,
      });
      if (!isCurrent) return;
      buffer = undefined;
      inRoom.value = new Map(items.map(item => [item.seq ?? '', item]));
      buffered.forEach(onEvent);
    });
    void read();
    const stop = followRoom(room, onEvent, read);
    return () => {
      isCurrent = false;
      stop();
    };
  }, [room, hasLevel3.value]);
  return null;
}

export const unacknowledged = signal<Listed<AcknowledgementRequestJson>>({});

export const readUnacknowledged = coalesced(async () => {
  unacknowledged.value =
    me.peek() && hasLevel3.peek() ? await readList('ListUnacknowledged', 'requests') : { items: [] };
  unacknowledgedCount.value = unacknowledged.peek().items?.length ?? 0;
});

/** Reload when rooms are added or removed, since their requests come and go with them. */
const roomCount = computed(() => rooms.value.length);

effect(() => {
  for (const cause of [me, hasLevel3, unacknowledgedChanges, roomCount]) cause.value;
  // Loading before the room list arrives would load twice.
  if (roomsKnown.value || !me.value) void readUnacknowledged();
});

effect(() => {
  // Deleting or erasing a message cancels its read confirmation request.
  const stops = (unacknowledged.value.items ?? []).map(({ room = '', seq = '' }) => {
    const onEvent = ({ kind, targetSeq, goneSeqs }: EventJson): void => {
      if ((kind === 'redaction' && targetSeq === seq) || goneSeqs?.includes(seq)) void readUnacknowledged();
    };
    return followRoom(room, onEvent, readUnacknowledged);
  });
  return () => {
    for (const stop of stops) stop();
  };
});
