// The writing tools' additions to a message: menu items, and the content below its text.

import { BadgeCheck, Copy, Forward, type IconNode, MailOpen, TextQuote, UsersRound } from 'lucide';
import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { linksIn } from '../../model/quote.ts';
import { copiedReply } from '../../model/reply-copy.ts';
import { plainText } from '../../model/text.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { Entry } from '../../model/timeline.ts';
import type { Unsent } from '../../shared/messages.ts';
import { isWritable, mayPostIn, showError } from '../room/actions.ts';
import { openedRoom } from '../room/open-room.ts';
import { hasLevel3 } from '../server.ts';
import { me, personOf } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { MenuItem } from '../ui/popup.tsx';
import { targetOf } from '../ui/text.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { RequestCard, requestConfirmationOfMessage } from './acknowledge.tsx';
import { FollowItem } from './follow.tsx';
import { forward, quote } from './forward.tsx';
import { roomNameOf } from './places.ts';
import { ProvisionalMark } from './provisional.tsx';
import { showReactors } from './reactors.tsx';
import { useMessage } from './reading.ts';
import { requestAt } from './requests.ts';
import { whenOf } from './times.ts';

const MAX_PREVIEWS = 3;
const MAX_PREVIEW_LENGTH = 400;

interface ItemsProps {
  entry: Entry;
  /** The room or thread in which the message is shown. */
  place: string;
  /** Wraps an action so that it closes the menu first. */
  closing: (action: () => void) => () => void;
}

export function MessageItems({ entry, place, closing }: ItemsProps): VNode {
  const { room = '', sender, call } = entry.event;
  const item = (label: string, icon: IconNode, action: () => void): VNode => (
    <MenuItem icon={<Icon of={icon} />} onClick={closing(action)}>
      {label}
    </MenuItem>
  );
  const mark = (): void => {
    openedRoom(room)?.markUnread(entry.seq);
    showToast(t('marked-from-here'));
  };
  const copy = (): void =>
    void navigator.clipboard.writeText(entry.text).then(() => showToast(t('text-copied')), showError);
  const mayAsk = hasLevel3.value && sender === me.value && isWritable(room);
  return (
    <>
      {hasLevel3.value && place === room && item(t('mark-from-here'), MailOpen, mark)}
      {hasLevel3.value && isWritable(room) && <FollowItem entry={entry} closing={closing} />}
      {!call && mayPostIn(place) && item(t('quote-message'), TextQuote, () => quote(entry, place))}
      {!call && item(t('forward-item'), Forward, () => forward(entry))}
      {mayAsk &&
        item(t(requestAt(entry) ? 'ack-move' : 'ack-ask-item'), BadgeCheck, () => requestConfirmationOfMessage(entry))}
      {entry.reactions.length > 0 && item(t('who-reacted'), UsersRound, () => showReactors(entry))}
      {navigator.clipboard && item(t('copy-text'), Copy, copy)}
    </>
  );
}

export function BelowMessage({ entry }: { entry: Entry }): VNode {
  const { text } = copiedReply(entry.event.room, entry.text) ?? entry;
  const linked = useMemo(() => (text.includes('/rooms/') ? linksIn(text) : []), [text]).flatMap(href => {
    const { room = '', seq } = targetOf(href) ?? {};
    return seq ? <LinkPreview key={href} room={room} seq={seq} /> : [];
  });
  return (
    <>
      {linked.slice(0, MAX_PREVIEWS)}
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
  const { sender = '', time = '', text = '' } = event;
  return (
    <a class="link-preview" tabIndex={-1} href={`/rooms/${room}/${seq}`}>
      <header>
        <Avatar id={sender} size="s" />{' '}
        <strong>
          <PersonName id={sender} />
        </strong>
        <small>
          {roomNameOf(room)} · {dayAndTimeOf(Date.parse(time))}
        </small>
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
