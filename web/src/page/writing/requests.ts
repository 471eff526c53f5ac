// Read confirmation requests: those in the open room, and those in all rooms that the user has yet to confirm.

import { effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { AcknowledgementRequestJson } from '../../gen/hansard/v1/acknowledgement_pb.ts';
import { type Requests, withEvent } from '../../model/acknowledgements.ts';
import type { Entry } from '../../model/timeline.ts';
import type { EventJson } from '../../shared/messages.ts';
import { panel } from '../panel/open.ts';
import type { OpenRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { me, unacknowledgedChanges } from '../session.ts';
import { unacknowledgedCount } from './lazy.ts';
import { coalesced, followRoom, type Listed, readList } from './reading.ts';

const inRoom = signal<Requests>(new Map());

export function requestAt({ event: { room, seq = '' } }: Entry): AcknowledgementRequestJson | undefined {
  const found = inRoom.value.get(seq);
  return found?.room === room ? found : undefined;
}

/**
 * Whether a shown message may have a request. A request is an event after its message, so a history that is complete up
 * to the newest event reveals it. A thread can have messages from before the loaded history.
 */
function mayShowRequests(open: OpenRoom): boolean {
  const hasGap = open.rows.value.some(({ gap }, at) => gap && at > 0);
  return hasGap || open.hasRequestEvents || !open.hasNewest.value || panel.value?.kind === 'thread';
}

/** Keeps a room's read confirmation requests current while this component is mounted. */
export function FollowRequests({ open }: { open: OpenRoom }): null {
  const room = open.id;
  const isNeeded = hasLevel3.value && mayShowRequests(open);
  useEffect(() => {
    if (!isNeeded) return;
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
  }, [room, isNeeded]);
  return null;
}

export const unacknowledged = signal<Listed<AcknowledgementRequestJson>>({});

export const readUnacknowledged = coalesced(async () => {
  unacknowledged.value =
    me.peek() && hasLevel3.peek() ? await readList('ListUnacknowledged', 'requests') : { items: [] };
  unacknowledgedCount.value = unacknowledged.peek().items?.length ?? 0;
});

effect(() => {
  for (const cause of [me, hasLevel3]) cause.value;
  if (unacknowledgedChanges.value) void readUnacknowledged();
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
