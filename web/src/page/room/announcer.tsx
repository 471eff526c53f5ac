// Announces new messages to screen readers: a single message with its text, or several as a count.
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { plainText } from '../../model/text.ts';
import { me, personOf } from '../session.ts';
import { markedNameOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';
import type { OpenRoom } from './open-room.ts';

const DEBOUNCE_MS = 1200;
const MAX_LENGTH = 200;

export function Announcer({ open }: { open: OpenRoom }): VNode {
  const rows = open.rows.value;
  const lastAnnounced = useRef(rows.at(-1)?.seq ?? 0);
  const [announcement, announce] = useState('');
  const reading = useRef(open.reloads.peek());
  useEffect(() => {
    // Do not announce the messages that were there when the room was opened.
    if (!open.hasNewest.peek() || reading.current !== open.reloads.peek()) {
      reading.current = open.reloads.peek();
      // An effect runs after its frame, and the history may have arrived since `rows` was read.
      lastAnnounced.current = open.rows.peek().at(-1)?.seq ?? 0;
      return;
    }
    const timer = setTimeout(() => {
      const fresh = rows
        .slice(open.indexOf(lastAnnounced.current + 1))
        .filter(({ event }) => event.kind === 'message' && event.sender !== me.peek() && !event.imported);
      lastAnnounced.current = rows.at(-1)?.seq ?? 0;
      const [first] = fresh;
      if (!first) return;
      const senderName = markedNameOf(personOf(first.event.sender ?? '').peek());
      const text = plainText(first.text).slice(0, MAX_LENGTH);
      announce(fresh.length === 1 ? `${senderName}: ${text}` : t('came-new', { messages: fresh.length }));
    }, DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [open, rows]);
  return (
    <p class="unseen" aria-live="polite">
      {announcement}
    </p>
  );
}
