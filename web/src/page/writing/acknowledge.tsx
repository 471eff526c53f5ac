// Read confirmations: requesting them, the card below a message, and the list of those the user has yet to confirm.

import { BadgeCheck, Check } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AcknowledgementRequestJson } from '../../gen/hansard/v1/acknowledgement_pb.ts';
import { morningAfter } from '../../model/morning.ts';
import type { Entry } from '../../model/timeline.ts';
import { clusterNow } from '../../shared/clock.ts';
import { draftOf, putDraft } from '../drafts.ts';
import { Excerpt } from '../panel/excerpt.tsx';
import { isWritable, showError } from '../room/actions.ts';
import { me, request, roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { DialogForm, ListState, showDialog } from './dialogs.tsx';
import { roomNameOf } from './places.ts';
import { readUnacknowledged, requestAt, unacknowledged } from './requests.ts';
import { Roster } from './roster.tsx';
import { faultOfTime, fieldValueOf, whenOf } from './times.ts';

const DEFAULT_DAYS = 7;

export function requestConfirmationOfMessage(entry: Entry): void {
  const { room, seq } = entry.event;
  const submit = (due: string) => request('MessageService/AskAcknowledgement', { room, seq, due });
  showDialog(t('ack-ask'), <DueForm due={requestAt(entry)?.due} action={t('ack-ask-now')} onDue={submit} />);
}

export function requestConfirmationOfDraft(place: string): void {
  const submit = (acknowledgeBy: string): void => putDraft(place, { ...draftOf(place), acknowledgeBy });
  showDialog(t('ack-ask'), <DueForm due={draftOf(place).acknowledgeBy} action={t('ack-add')} onDue={submit} />);
}

function DueForm({
  due,
  action,
  onDue,
}: {
  due: string | undefined;
  action: string;
  onDue: (due: string) => unknown;
}): VNode {
  const dayValueOf = (moment: string | number): string => fieldValueOf(moment).slice(0, 10);
  const [day, setDay] = useState(dayValueOf(due ?? morningAfter(DEFAULT_DAYS, clusterNow())));
  const submit = async (): Promise<string | undefined> => {
    const end = new Date(`${day}T23:59`);
    const fault = faultOfTime(end.getTime());
    if (!fault) await onDue(end.toISOString());
    return fault;
  };
  return (
    <DialogForm action={action} submit={submit}>
      <p>{t('ack-ask-text')}</p>
      <label>
        {t('ack-day')}
        <input
          type="date"
          autofocus
          min={dayValueOf(clusterNow())}
          defaultValue={day}
          onInput={event => setDay(event.currentTarget.value)}
        />
      </label>
      <small>{t('ack-final')}</small>
    </DialogForm>
  );
}

export function RequestCard({ entry }: { entry: Entry }): VNode | null {
  const confirmation = requestAt(entry);
  return confirmation ? (
    <Card confirmation={confirmation} isOwn={entry.event.sender === me.value} tabIndex={-1} />
  ) : null;
}

function Card({
  confirmation,
  isOwn,
  tabIndex,
}: {
  confirmation: AcknowledgementRequestJson;
  isOwn: boolean;
  tabIndex: number;
}): VNode {
  const { room = '', seq = '', due = '', acknowledged, acknowledgements = '0' } = confirmation;
  const [isBusy, setBusy] = useState(false);
  const isPending = !isOwn && !acknowledged;
  const confirm = ({ currentTarget }: MouseEvent): void => {
    // Move the focus, because this button is about to be removed.
    (currentTarget as Element).closest<HTMLElement>('[data-seq]')?.focus({ preventScroll: true });
    setBusy(true);
    request('MessageService/Acknowledge', { room, seq })
      .then(readUnacknowledged, showError)
      .finally(() => setBusy(false));
  };
  const deadline = t(Date.parse(due) < clusterNow() ? 'ack-was-due' : 'ack-due', { when: whenOf(due) });
  return (
    <div class={isPending ? 'ack-card pending' : 'ack-card'}>
      <Icon of={BadgeCheck} size={20} />
      <p>
        <strong>
          {isOwn ? t('ack-count', { people: Number(acknowledgements) }) : t(isPending ? 'ack-please' : 'ack-done')}
        </strong>
        <small>
          {acknowledged ? t('ack-since', { when: whenOf(acknowledged) }) : deadline} {isPending && t('ack-on-record')}
        </small>
      </p>
      {isPending && isWritable(room) && (
        <button type="button" class="button primary" tabIndex={tabIndex} disabled={isBusy} onClick={confirm}>
          <Icon of={Check} size={16} /> {t('ack-confirm')}
        </button>
      )}
      {(isOwn || roomOf(room).value?.role === 'ROLE_OWNER') && (
        <button
          type="button"
          class="button"
          tabIndex={tabIndex}
          onClick={() => showDialog(t('ack-who'), <Roster room={room} seq={seq} isOwn={isOwn} />)}
        >
          {t('ack-who')}
        </button>
      )}
    </div>
  );
}

export function Unacknowledged(): VNode | null {
  useEffect(() => void readUnacknowledged(), []);
  const { items = [], fault } = unacknowledged.value;
  if (!items.length && !fault) return null;
  return (
    <section class="writing-list" aria-label={t('ack-waiting')}>
      <h2>{t('ack-waiting')}</h2>
      <ul class="excerpts">
        {items.map(confirmation => (
          <Excerpt
            key={`${confirmation.room}/${confirmation.seq}`}
            event={{ ...confirmation.event, room: confirmation.room ?? '' }}
            where={roomNameOf(confirmation.room)}
          >
            <Card confirmation={confirmation} isOwn={false} tabIndex={0} />
          </Excerpt>
        ))}
      </ul>
      <ListState of={unacknowledged.value} />
    </section>
  );
}
