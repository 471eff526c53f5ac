// The writing tools' additions below a message's text.

import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { originalTime } from '../../model/imported.ts';
import { linksIn } from '../../model/quote.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import { plainText } from '../../model/text.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import type { Unsent } from '../../shared/messages.ts';
import { personOf } from '../session.ts';
import { Avatar, authorOf, PersonName } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { targetOf } from '../ui/text.tsx';
import { t } from '../words.ts';
import { RequestCard } from './acknowledge.tsx';
import { ImportMark } from './imported.tsx';
import { PagePreviews } from './page-previews.tsx';
import { roomNameOf } from './places.ts';
import { ProvisionalMark } from './provisional.tsx';
import { useMessage } from './reading.ts';
import { whenOf } from './times.ts';

const MAX_PREVIEWS = 3;
const MAX_PREVIEW_LENGTH = 400;

export function BelowMessage({ entry }: { entry: Entry }): VNode {
  const { text } = copiedReply(entry.event.room, entry.text) ?? entry;
  const linked = useMemo(() => (text.includes('/rooms/') ? linksIn(text) : []), [text]).flatMap(href => {
    const { room = '', seq } = targetOf(href) ?? {};
    return seq ? <LinkPreview key={href} room={room} seq={seq} /> : [];
  });
  return (
    <>
      {linked.slice(0, MAX_PREVIEWS)}
      <PagePreviews entry={entry} />
      <RequestCard entry={entry} />
      <ProvisionalMark entry={entry} />
    </>
  );
}

/** Previews a linked message. It is loaded through the reader's session, so it shows only what they may see. */
function LinkPreview({ room, seq }: { room: string; seq: string }): VNode | null {
  const event = useMessage(room, seq);
  if (event === undefined) return null;
  if (!event) return <small class="link-preview">{t('preview-unavailable')}</small>;
  const { text = '' } = event;
  const sender = authorOf(event.sender);
  return (
    <a class="link-preview" tabIndex={-1} href={`/rooms/${room}/${seq}`}>
      <header>
        <Avatar id={sender} size="s" />{' '}
        <strong>
          <PersonName id={sender} />
        </strong>
        <small>
          {roomNameOf(room)} · {dayAndTimeOf(Date.parse(originalTime(event)))}
        </small>
        {event.imported && <ImportMark event={event} />}
      </header>
      <p dir="auto">{plainText(text).slice(0, MAX_PREVIEW_LENGTH)}</p>
    </a>
  );
}

export function UnsentNote({
  unsent: {
    body: { sendAt, due, person },
    method,
    wasLost,
    delayedBy,
  },
}: {
  unsent: Unsent;
}): VNode | null {
  if (due) return <small>{t('ack-not-asked')}</small>;
  if (wasLost) {
    const name = person ? nameOf(personOf(String(person)).value) : '';
    return <small> {t('resend-failed', { method: method.replace(/.*\//, ''), name })}</small>;
  }
  if (delayedBy === 'NO_OFF_SITE_COPY') return <small>{t('delayed-strict')}</small>;
  if (delayedBy === 'LEASE_OVER') return <small>{t('delayed-lease')}</small>;
  return sendAt ? <small>{t('later-meant-for', { when: whenOf(String(sendAt)) })}</small> : null;
}
