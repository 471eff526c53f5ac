// Turns the draft of a room or thread into a message.

import { type Chosen, moveChosen } from '../../model/mentions.ts';
import { copyOfReply } from '../../model/reply-copy.ts';
import type { SentFile } from '../../shared/news.ts';
import { draftOf, editIn, endDraft, setDraft, type Writing } from '../drafts.ts';
import { link, send } from '../session.ts';
import { say } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { mayPostIn } from './actions.ts';
import { mentionsIn } from './members.ts';
import { whomAnswers } from './open-room.ts';

export const SEND = 'MessageService/SendMessage';
export const SCHEDULE = 'MessageService/ScheduleMessage';

/**
 * Trims surrounding whitespace. A multi-line text keeps the indentation of its first line, which may be code or a table
 * row, and the trailing tabs of its last line, which are empty cells.
 */
export function trimmed({ text, chosen = [] }: Writing): { text: string; chosen: Chosen[] } {
  const lines = text.replace(/^(?:[^\S\n]*\n)+|(?:\n\s*| +)$/g, '');
  const left = lines.includes('\n') ? lines : lines.trim();
  return { text: left, chosen: moveChosen(chosen, text, left) };
}

/** Sends a draft, or schedules it if `sendAt` is set. */
export async function sayIn(
  place: string,
  writing: Writing,
  files: readonly SentFile[] = [],
  sendAt?: string,
): Promise<void> {
  const [room = '', threadSeq] = place.split('/');
  const { text, chosen } = trimmed(writing);
  endDraft(place);
  const body = {
    text,
    ...(threadSeq ? { threadSeq } : {}),
    ...mentionsIn(room, text, chosen, whomAnswers(place)),
    ...(files.length ? { files: files.map(({ upload }) => upload.split('/').at(-1)) } : {}),
    ...(sendAt ? { sendAt } : { acknowledgeBy: writing.acknowledgeBy }),
  };
  const method = sendAt ? SCHEDULE : SEND;
  const sending = send(room, method, body, { place, files });
  if (writing.alsoToRoom && mayPostIn(room)) void send(room, method, { text: copyOfReply(place, text, files), sendAt });
  await keepOrSay(place, sending);
}

/** Sends an edit of a message, unless the text is unchanged. */
export async function changeIn(place: string, writing: Writing, isSame: boolean): Promise<void> {
  const [room = ''] = place.split('/');
  const { text, chosen } = trimmed(writing);
  const draft = editIn(place);
  if (isSame) return setDraft(draft, { text: '' });
  endDraft(draft);
  const answered = whomAnswers(place, writing.edits);
  const body = { text, targetSeq: String(writing.edits), ...mentionsIn(room, text, chosen, answered) };
  await keepOrSay(draft, send(room, 'MessageService/EditMessage', body, { place: draft }));
}

/** If the outbox could not be stored, deletes the draft separately, and warns an offline user that it is not saved. */
async function keepOrSay(place: string, sending: Promise<boolean>): Promise<void> {
  if (await sending) return;
  if (!draftOf(place).text) setDraft(place, { text: '' });
  if (link.peek() !== 'up') say(t('not-kept'));
}
