// The user's actions on messages.
import { signal } from '@preact/signals';
import { captionOf } from '../../model/files.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import type { Entry } from '../../model/timeline.ts';
import { HISTORY_UNAVAILABLE } from '../../session/fault.ts';
import type { EventJson, Unsent } from '../../shared/messages.ts';
import { TOO_OLD } from '../../shared/request-age.ts';
import { dropUnsent } from '../../shared/store.ts';
import { addToDraft, editKey, putDraft } from '../drafts.ts';
import { attachAgain } from '../files/attached.ts';
import { panel } from '../panel/open.ts';
import { forget, request, roomOf, send } from '../session.ts';
import { showToast } from '../ui/toast.tsx';
import { pickedIn } from './members.ts';
import { messageOf } from './open-room.ts';

/** The message whose deletion awaits the user's confirmation. */
export const removing = signal<Entry | undefined>(undefined);

/** Whether a room accepts new messages and changes to messages. */
export function isWritable(id = ''): boolean {
  return roomOf(id).value?.closed === false;
}

/** Whether the user may send a message in a room or thread. If only owners can post, all members can still reply. */
export function mayPostIn(place: string): boolean {
  const [id = '', thread] = place.split('/');
  const room = roomOf(id).value;
  return isWritable(id) && (Boolean(thread) || !room?.postingRestricted || room.role === 'ROLE_OWNER');
}

export function edit(entry: Entry, place = entry.event.room ?? ''): void {
  const text = captionOf(entry.text, entry.event.files);
  putDraft(editKey(place), { text, chosen: pickedIn(text, entry.event), edits: entry.seq });
}

/**
 * Returns the seq of the thread root for a reply to this message. A reply's copy in the room continues the original
 * thread, unless it has replies of its own.
 */
export function threadOf({ event, text, thread, seq }: Entry): number {
  return Number(event.threadSeq ?? (thread ? seq : copiedReply(event.room, text)?.threadSeq)) || seq;
}

export function showThread(entry: Entry): void {
  panel.value = { kind: 'thread', seq: threadOf(entry) };
}

export function pin(entry: Entry, takeAway: boolean): void {
  const room = entry.event.room ?? '';
  request('MessageService/PinMessage', { room, targetSeq: String(entry.seq), takeAway }).catch(showError);
}

export function react(entry: Entry, reaction: string, takeAway: boolean): void {
  const room = entry.event.room ?? '';
  request('MessageService/React', { room, targetSeq: String(entry.seq), reaction, takeAway }).catch(showError);
}

export function remove(entry: Entry): void {
  removing.value = entry;
}

export function removeNow(entry: Entry): void {
  const room = entry.event.room ?? '';
  request('MessageService/RedactMessage', { room, targetSeq: String(entry.seq) }).catch(showError);
}

export function showVersions(entry: Entry): void {
  panel.value = { kind: 'versions', seq: entry.seq };
}

export function tryAgain({ id, room, method, body, files, refused }: Unsent): void {
  // These refusals say nothing about earlier attempts, so only the same id prevents a duplicate.
  const keepsId = refused?.reason === TOO_OLD.reason || refused?.reason === HISTORY_UNAVAILABLE;
  void send(room, method, body, { replacesId: id, id: keepsId ? id : undefined, files });
}

/** Resends a message after the user has confirmed the policy's warning. */
export function sendAnyway(unsent: Unsent): void {
  tryAgain({ ...unsent, body: { ...unsent.body, confirmed: true } });
}

export function moveToComposer(unsent: Unsent): void {
  const { threadSeq, targetSeq, text = '' } = unsent.body;
  const place = threadSeq ? `${unsent.room}/${threadSeq}` : unsent.room;
  const writing = { text, chosen: pickedIn(text, unsent.body as EventJson) };
  if (targetSeq) putDraft(editKey(place), { ...writing, edits: Number(targetSeq) });
  else {
    const { acknowledgeBy, alsoInRoom } = unsent.body as { acknowledgeBy?: string; alsoInRoom?: boolean };
    addToDraft(place, { ...writing, acknowledgeBy, alsoToRoom: alsoInRoom });
  }
  if (unsent.files?.length) attachAgain(place, unsent.files);
  discard(unsent);
}

export function discard(unsent: Unsent): void {
  forget(unsent.id);
  void dropUnsent(unsent.id).catch(() => undefined);
}

export function showError(error: unknown): void {
  showToast(messageOf(error));
}
