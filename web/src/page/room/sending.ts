// Turns the draft of a room or thread into a message.

import { movePicked, type PickedMention } from '../../model/mentions.ts';
import type { SentFile } from '../../shared/messages.ts';
import { type DraftContent, draftOf, editKey, endDraft, setDraft } from '../drafts.ts';
import { hasLevel3 } from '../server.ts';
import { link, send } from '../session.ts';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { mayPostIn } from './actions.ts';
import { mentionsIn } from './members.ts';
import { openedRoom, threadAuthors } from './open-room.ts';

export const SEND = 'MessageService/SendMessage';
export const SCHEDULE = 'MessageService/ScheduleMessage';

/**
 * Trims surrounding whitespace. A multi-line text keeps the indentation of its first line, which may be code or a table
 * row, and the trailing tabs of its last line, which are empty cells.
 */
export function trimmed({ text, chosen = [] }: DraftContent): { text: string; chosen: PickedMention[] } {
  const lines = text.replace(/^(?:[^\S\n]*\n)+|(?:\n\s*| +)$/g, '');
  const result = lines.includes('\n') ? lines : lines.trim();
  return { text: result, chosen: movePicked(chosen, text, result) };
}

/** Sends a draft, or schedules it if `sendAt` is set. */
export async function sendDraft(
  place: string,
  writing: DraftContent,
  files: readonly SentFile[] = [],
  sendAt?: string,
): Promise<void> {
  const [room = '', threadSeq] = place.split('/');
  const { text, chosen } = trimmed(writing);
  endDraft(place);
  const body = {
    text,
    ...(threadSeq ? { threadSeq } : {}),
    ...(writing.alsoToRoom && mayPostIn(room) && { alsoInRoom: true }),
    ...mentionsIn(room, text, chosen, threadAuthorOf(place)),
    ...(files.length ? { files: files.map(({ upload }) => upload.split('/').at(-1)) } : {}),
    ...(sendAt ? { sendAt } : { acknowledgeBy: writing.acknowledgeBy }),
  };
  await warnIfNotStored(place, send(room, sendAt ? SCHEDULE : SEND, body, { place, files }));
}

/** Sends an edit of a message, unless the text is unchanged. */
export async function sendEdit(place: string, writing: DraftContent, isSame: boolean): Promise<void> {
  const [room = ''] = place.split('/');
  const { text, chosen } = trimmed(writing);
  const draft = editKey(place);
  if (isSame) return setDraft(draft, { text: '' });
  endDraft(draft);
  const repliedTo = threadAuthorOf(place, writing.edits);
  const body = { text, targetSeq: String(writing.edits), ...mentionsIn(room, text, chosen, repliedTo) };
  await warnIfNotStored(draft, send(room, 'MessageService/EditMessage', body, { place: draft }));
}

/** If the outbox could not be stored, deletes the draft separately, and warns an offline user that it is not saved. */
async function warnIfNotStored(place: string, sending: Promise<boolean>): Promise<void> {
  if (await sending) return;
  if (!draftOf(place).text) setDraft(place, { text: '' });
  if (link.peek() !== 'up') showToast(t('not-kept'));
}

/** Returns the author of the thread that a message replies to, if known. `edits` is the seq of an edited message. */
function threadAuthorOf(place: string, edits = 0): string {
  // From feature level 3, replies reach a thread's participants through the inbox, without a mention.
  if (hasLevel3.peek()) return '';
  const [room = '', thread] = place.split('/');
  const opened = openedRoom(room);
  const root = thread ?? opened?.find(edits)?.event.threadSeq ?? '';
  return threadAuthors.get(`${room}/${root}`) ?? opened?.find(Number(root))?.event.sender ?? '';
}
