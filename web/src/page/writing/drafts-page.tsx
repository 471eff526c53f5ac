// The page with everything the user has written but not delivered: unsent messages, scheduled messages and drafts.

import { Check, Paperclip, Pencil, Send, Trash2, X } from 'lucide';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { ScheduledMessageJson } from '../../gen/hansard/v1/schedule_pb.ts';
import { plainText } from '../../model/text.ts';
import { HELD } from '../../session/fault.ts';
import { addToDraft, drafted, draftOf, dropDraft, externalChanges } from '../drafts.ts';
import { isWritable } from '../room/actions.ts';
import { mentionedIn } from '../room/members.ts';
import { textOf } from '../room/open-room.ts';
import { RoomIcon } from '../room/title.tsx';
import { UnsentRow } from '../room/unsent.tsx';
import { navigate } from '../route.ts';
import { roomOf, unsent } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { Page } from '../ui/page.tsx';
import { Empty } from '../ui/states.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { DialogForm, ListState, showDialog } from './dialogs.tsx';
import { ChangeScheduled } from './later.tsx';
import { pathOf, placeOf, roomNameOf } from './places.ts';
import { ActionLink } from './refusal-note.tsx';
import {
  cancelScheduled,
  confirmScheduled,
  discardScheduled,
  isBeingReplaced,
  isRefused,
  readScheduled,
  replaceScheduled,
  scheduled,
  writtenText,
} from './scheduled.ts';
import { whenOf } from './times.ts';

export function DraftsPage(): VNode {
  useEffect(() => void readScheduled(), []);
  const { items } = scheduled.value;
  const waiting = unsent.value.filter(({ seq }) => !seq);
  const scheduledItems = (items ?? []).filter(item => !isBeingReplaced(item));
  externalChanges.value;
  const drafts = [...drafted.value];
  const section = (title: string, rows: VNode[]): VNode | false =>
    rows.length > 0 && (
      <section class="writing-list drafts" aria-label={title}>
        <h2>{title}</h2>
        <ul class="excerpts">{rows}</ul>
      </section>
    );
  return (
    <Page title={t('drafts-title')}>
      {section(
        t('drafts-unsent'),
        waiting.map(item => (
          <li key={item.id}>
            <PlaceLink place={placeOf(item.room, item.body.threadSeq)} />
            <UnsentRow unsent={item} isContinuation />
          </li>
        )),
      )}
      {section(
        t('drafts-scheduled'),
        scheduledItems.map(item => <ScheduledItem key={`${item.room}/${item.seq}`} message={item} />),
      )}
      {section(
        t('drafts-own'),
        drafts.map(draft => <DraftItem key={draft} draft={draft} text={draftOf(draft).text} />),
      )}
      <ListState of={scheduled.value} />
      {items && !waiting.length && !scheduledItems.length && !drafts.length && (
        <Empty title={t('drafts-none')} text={t('drafts-none-text')} />
      )}
    </Page>
  );
}

function PlaceLink({ place, note }: { place: string; note?: string }): VNode {
  const [room = '', thread] = place.split('/');
  const known = roomOf(room).value;
  return (
    <a href={pathOf(place)}>
      {known && <RoomIcon room={known} size={16} />}
      <strong>{roomNameOf(room)}</strong>
      <span class="quiet">{[thread && t('in-thread'), note].filter(Boolean).join(' · ')}</span>
    </a>
  );
}

function ScheduledItem({ message }: { message: ScheduledMessageJson }): VNode {
  const { room, event, sendAt, refusal = '', refusalMessage = '' } = message;
  const hasText = event?.text && refusal !== HELD;
  return (
    <li>
      <PlaceLink place={placeOf(room, event?.threadSeq)} note={whenOf(sendAt)} />
      <div class="text">
        {!event?.text && <p class="deleted">{t('deleted')}</p>}
        {event && <Text text={writtenText(event)} mentions={mentionedIn(event)} />}
        {event?.files?.map(({ name, sha256 }) => (
          <p key={`${sha256} ${name}`}>
            <Icon of={Paperclip} size={14} /> {name}
          </p>
        ))}
      </div>
      {refusal === 'SCHEDULE_UNCONFIRMED' ? (
        <Unconfirmed message={message} />
      ) : (
        <footer class="saved-tools">
          {isRefused(message) && (
            <p class="fault">{t('not-sent', { why: textOf({ code: 0, reason: refusal, message: refusalMessage }) })}</p>
          )}
          {refusal === HELD && <p>{t('later-held')}</p>}
          {hasText && isWritable(room) && (
            <>
              <ActionLink
                of={Pencil}
                label={t('edit')}
                onClick={() => showDialog(t('later-change'), <ChangeScheduled message={message} />)}
              />
              <ActionLink of={Send} label={t('later-now')} onClick={() => void replaceScheduled(message)} />
            </>
          )}
          <ActionLink
            of={X}
            label={t(!hasText ? 'later-remove' : refusal ? 'later-to-drafts' : 'later-cancel')}
            onClick={() => void cancelScheduled(message)}
          />
        </footer>
      )}
    </li>
  );
}

function Unconfirmed({ message }: { message: ScheduledMessageJson }): VNode {
  return (
    <footer class="saved-tools">
      <p>{t('later-unconfirmed')}</p>
      {message.event?.text && isWritable(message.room) && (
        <ActionLink of={Check} label={t('later-confirm')} onClick={() => void confirmScheduled(message)} />
      )}
      <ActionLink of={Trash2} label={t('discard')} onClick={() => void discardScheduled(message)} />
    </footer>
  );
}

function DraftItem({ draft, text }: { draft: string; text: string }): VNode {
  const [place = '', kind] = draft.split('#');
  const resume = (): void => {
    // A draft from a dialog has no field of its own, so move it to the composer.
    if (kind && kind !== 'edit') {
      addToDraft(place, { text });
      dropDraft(draft);
    }
    navigate(pathOf(place));
  };
  const discard = (): void =>
    showDialog(
      t('drafts-discard'),
      <DialogForm action={t('discard')} submit={() => void dropDraft(draft)}>
        <p class="quoted">{plainText(text)}</p>
      </DialogForm>,
    );
  return (
    <li>
      <PlaceLink place={place} note={kind ? t('drafts-kind', { kind: kind.replace(/-.*/, '') }) : ''} />
      <div class="text">
        <Text text={text} />
      </div>
      <footer class="saved-tools">
        {isWritable(place.split('/')[0]) && <ActionLink of={Pencil} label={t('drafts-resume')} onClick={resume} />}
        <ActionLink of={Trash2} label={t('discard')} onClick={discard} />
      </footer>
    </li>
  );
}
