// Announces new messages to screen readers: a single message with its text, or several as a count.
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { plainText } from '../../model/text.ts';
import { me, personOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import type { OpenRoom } from './open-room.ts';

const GATHER_MS = 1200;
const LONGEST = 200;

export function News({ open }: { open: OpenRoom }): VNode {
  const rows = open.rows.value;
  const told = useRef(rows.at(-1)?.seq ?? 0);
  const [said, say] = useState('');
  const reading = useRef(open.readings.peek());
  useEffect(() => {
    // Do not announce the messages that were there when the room was opened.
    if (!open.hasNewest.peek() || reading.current !== open.readings.peek()) {
      reading.current = open.readings.peek();
      // An effect runs after its frame, and the history may have arrived since `rows` was read.
      told.current = open.rows.peek().at(-1)?.seq ?? 0;
      return;
    }
    const soon = setTimeout(() => {
      const fresh = rows
        .slice(open.indexOf(told.current + 1))
        .filter(({ event }) => event.kind === 'message' && event.sender !== me.peek());
      told.current = rows.at(-1)?.seq ?? 0;
      const [first] = fresh;
      if (!first) return;
      const who = nameOf(personOf(first.event.sender ?? '').peek());
      const text = plainText(first.text).slice(0, LONGEST);
      say(fresh.length === 1 ? `${who}: ${text}` : t('came-new', { messages: fresh.length }));
    }, GATHER_MS);
    return () => clearTimeout(soon);
  }, [open, rows]);
  return (
    <p class="unseen" aria-live="polite">
      {said}
    </p>
  );
}
