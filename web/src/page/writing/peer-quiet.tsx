// Tells the sender of a DM that the recipient is not being notified, and offers to notify them anyway.
import { BellOff } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetQuietTimesResponseJson } from '../../gen/hansard/v1/push_pb.ts';
import { isQuiet, isWeekend } from '../../model/quiet.ts';
import { plainText } from '../../model/text.ts';
import { clusterNow } from '../../shared/clock.ts';
import { availabilityOf, useLocalTime } from '../people.tsx';
import type { OpenRoom } from '../room/open-room.ts';
import { SEND } from '../room/sending.ts';
import { callOnce, me, personOf, send, unsent } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';

/** A message can be marked as urgent for this long after it was sent. */
const FRESH_MS = 3_600_000;
const MAX_EXCERPT_LENGTH = 140;

/** Returns a date whose local fields show the current time in a zone. Defaults to the user's own zone. */
function clockIn(timeZone: string | undefined): Date {
  const now = new Date(clusterNow());
  try {
    return new Date(now.toLocaleString('sv', { timeZone }).replace(' ', 'T'));
  } catch {
    return now;
  }
}

export function PeerQuiet({ open, peer }: { open: OpenRoom; peer: string }): VNode | null {
  const [times, setTimes] = useState<GetQuietTimesResponseJson>({});
  const person = personOf(peer).value;
  const last = open.rows.value.findLast(
    ({ event, redacted }) => event.kind === 'message' && !event.automatic && !redacted,
  );
  const own = last?.event.sender === me.value && clusterNow() - last.time < FRESH_MS ? last : undefined;
  // Called only to re-render every minute.
  useLocalTime('');
  useEffect(() => {
    callOnce<GetQuietTimesResponseJson>('AccountService/GetQuietTimes', { room: open.id }).then(
      setTimes,
      () => undefined,
    );
  }, [open.id, own?.seq]);
  const { begin = '', end = '', weekends, takesUrgent } = times;
  // Converting between time zones is slow, so it is skipped for users without quiet times.
  const clock = begin || weekends ? clockIn(person?.timeZone) : new Date();
  if (
    !(
      isQuiet(begin, end, clock) ||
      (weekends && isWeekend(clock)) ||
      (own && availabilityOf(person, undefined).word === 'busy')
    )
  )
    return null;
  const notifyAnyway = (): void => {
    const text = [...plainText(own?.text ?? '')].slice(0, MAX_EXCERPT_LENGTH).join('');
    void send(open.id, SEND, { text: t('peer-urgent', { text }), mentionAll: true });
  };
  const isSending = unsent.value.some(({ room, refused }) => room === open.id && !refused);
  return (
    <p class="field-note" role="status">
      <Icon of={BellOff} size={16} />
      <span>
        {t('peer-quiet', { name: nameOf(person) })}{' '}
        {takesUrgent && own && !own.event.mentionAll && !isSending && (
          <button type="button" class="link" onClick={notifyAnyway}>
            {t('peer-notify')}
          </button>
        )}
      </span>
    </p>
  );
}
