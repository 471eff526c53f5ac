// The user's scheduled messages. Changes go through the outbox, which keeps their text until the outcome is known.
import { computed, effect, signal } from '@preact/signals';
import type { ScheduledMessageJson } from '../../gen/hansard/v1/schedule_pb.ts';
import { confirmationId } from '../../model/offices.ts';
import { HELD } from '../../session/fault.ts';
import { clusterNow } from '../../shared/clock.ts';
import { generateId } from '../../shared/id.ts';
import type { EventJson, Unsent } from '../../shared/messages.ts';
import { addToDraft, endDraft } from '../drafts.ts';
import { showError } from '../room/actions.ts';
import { pickedIn } from '../room/members.ts';
import { SCHEDULE, SEND } from '../room/sending.ts';
import { hasLevel3 } from '../server.ts';
import { erased, isErased, me, request, scheduledChanges, send, unsent } from '../session.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { refusedCount } from './lazy.ts';
import { placeOf } from './places.ts';
import { coalesced, type Listed, readList } from './reading.ts';

/** Sorted by send time, earliest first. */
export const scheduled = signal<Listed<ScheduledMessageJson>>({});

/** A message that is held for review does not count as refused, because it may still be sent. */
export const isRefused = ({ refusal }: ScheduledMessageJson): boolean => Boolean(refusal) && refusal !== HELD;

export const readScheduled = coalesced(async () => {
  const listed =
    me.peek() && hasLevel3.peek() ? await readList<ScheduledMessageJson>('ListScheduled', 'messages') : { items: [] };
  const { items = [] } = listed;
  items.sort((a, b) => Date.parse(a.sendAt ?? '') - Date.parse(b.sendAt ?? ''));
  scheduled.value = listed;
  refusedCount.value = items.filter(isRefused).length;
});

/** The outbox entries that schedule a message or replace a scheduled message. */
export const scheduling = computed(() => unsent.value.filter(({ body }) => body.sendAt || body.cancels));
const inFlight = computed(() => scheduling.value.filter(({ refused }) => !refused).length);

effect(() => {
  for (const cause of [me, hasLevel3, inFlight]) cause.value;
  if (scheduledChanges.value || scheduled.peek().items) void readScheduled();
});

effect(() => {
  if (erased.value.length && scheduled.peek().items?.some(({ room, seq }) => isErased(room, seq))) void readScheduled();
});

/** Whether the outbox holds a replacement for this scheduled message. */
export const isBeingReplaced = ({ room, seq }: ScheduledMessageJson): boolean =>
  scheduling.value.some(
    item => !item.refused && item.room === room && (item.body.cancels as { seq: string })?.seq === seq,
  );

/** The request fields with which a replacement keeps a scheduled message's thread, placement and attachments. */
const keptOf = (seq: string | undefined, { threadSeq, alsoInRoom, files }: EventJson = {}): Unsent['body'] => ({
  ...(threadSeq && { threadSeq }),
  ...(alsoInRoom && { alsoInRoom }),
  ...(files?.length ? { filesFromSeq: seq } : {}),
});

/** The text that the author wrote. A message with only attachments has their names as its text. */
export const writtenText = ({ text = '', files = [] }: EventJson): string =>
  text === files.map(({ name }) => name).join('\n') ? '' : text;

/**
 * Cancels a scheduled message and resends it with changes: at `sendAt` if set, otherwise now. Deletes the draft
 * `place`. `refused` is an earlier attempt, which has already cancelled the message.
 */
export async function replaceScheduled(
  { room = '', seq, event = {} }: ScheduledMessageJson,
  changes: Unsent['body'] = {},
  place = '',
  refused?: Unsent,
): Promise<void> {
  const { text = '', mentions, mentionAll, mentionGroups } = event;
  const original = changes.text ? {} : { text, mentions, mentionAll, mentionGroups };
  // Only a scheduled message can take over attachments, so one with attachments is scheduled for the current time.
  const now = event.files?.length ? { sendAt: new Date(clusterNow()).toISOString() } : {};
  const cancels = refused?.body.cancels ?? { requestId: generateId(), seq };
  const body: Unsent['body'] = { ...original, ...keptOf(seq, event), ...now, ...changes, cancels };
  endDraft(place);
  await send(room, body.sendAt ? SCHEDULE : SEND, body, { place, ...(refused && { replacesId: refused.id }) });
}

/** Cancels a scheduled message. Its text becomes a draft again, unless it is held for review. */
export async function cancelScheduled({ room, seq, event, refusal }: ScheduledMessageJson): Promise<void> {
  try {
    await request('MessageService/CancelScheduled', { room, seq });
    const text = writtenText(event ?? {});
    if (event && text && refusal !== HELD) {
      addToDraft(placeOf(room, event.threadSeq), { text, chosen: pickedIn(text, event), alsoToRoom: event.alsoInRoom });
      showToast(t(event.files?.length ? 'later-cancelled-files' : 'later-cancelled'));
    }
  } catch (error) {
    showError(error);
  }
  await readScheduled();
}

/** Schedules a message again that a failover put on hold. It is sent now if its time has passed. */
export async function confirmScheduled(held: ScheduledMessageJson): Promise<void> {
  const { room, seq = '0', sendAt, event: { text, mentions, mentionAll, mentionGroups } = {} } = held;
  // Set `confirmed`, because the author already confirmed any content rule's warning when first scheduling the message.
  const message = {
    ...keptOf(seq, held.event),
    room,
    sendAt,
    text,
    mentions,
    mentionAll,
    mentionGroups,
    confirmed: true,
  };
  await request(SCHEDULE, { ...message, requestId: confirmationId(seq) }).then(() => discardScheduled(held), showError);
}

export async function discardScheduled({ room, seq }: ScheduledMessageJson): Promise<void> {
  await request('MessageService/CancelScheduled', { room, seq }).catch(showError);
}
