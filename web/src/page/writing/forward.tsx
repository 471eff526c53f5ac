// Quoting and forwarding. Both send ordinary messages, so the rules of the target room apply.

import { effect } from '@preact/signals';
import { TriangleAlert } from 'lucide';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { matches } from '../../model/find.ts';
import { type Quoted, quoteOf } from '../../model/quote.ts';
import { byteLength, MAX_TEXT_BYTES } from '../../model/text.ts';
import type { Entry } from '../../model/timeline.ts';
import { useFoundPeople } from '../directory.ts';
import { addToDraft, dropDraft, endDraft } from '../drafts.ts';
import { attach } from '../files/attached.ts';
import { mayPostIn } from '../room/actions.ts';
import { mentionsIn, readMembers } from '../room/members.ts';
import { SEND } from '../room/sending.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { navigate } from '../route.ts';
import { link, me, personOf, refresh, request, roomOf, rooms, send, unsent } from '../session.ts';
import { Avatar, markedNameOf, PersonName } from '../ui/avatar.tsx';
import { Choice } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { detailsOf } from '../ui/name.ts';
import { Text } from '../ui/text.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { crowdWarning } from './audience.tsx';
import { DialogForm, showDialog, useDraft } from './dialogs.tsx';
import { pathOf } from './places.ts';

const MAX_OFFERED = 8;
/** A quote in the composer leaves this many bytes for the reply. */
const REPLY_BYTES = 2000;

/** A room, a user, or both if a DM with that user exists. */
interface Target {
  room?: string;
  person: string;
}

function quotedOf({ event: { room, sender = '', files }, seq, text }: Entry): Quoted {
  return {
    author: markedNameOf(personOf(sender).peek()),
    address: `${location.origin}/rooms/${room}/${seq}`,
    text,
    files,
  };
}

export function quote(entry: Entry, place: string): void {
  addToDraft(place, { text: `${quoteOf(quotedOf(entry), '', MAX_TEXT_BYTES - REPLY_BYTES)}\n\n` });
  document.querySelector<HTMLElement>(place.includes('/') ? '.thread textarea' : '.room-main textarea')?.focus();
}

export function forward(entry: Entry): void {
  showDialog(t('forward'), <Forwarding entry={entry} />);
}

function Forwarding({ entry }: { entry: Entry }): VNode {
  const [target, setTarget] = useState<Target>();
  return target ? (
    <ForwardForm entry={entry} target={target} onOther={() => setTarget(undefined)} />
  ) : (
    <Targets onPick={setTarget} />
  );
}

function Targets({ onPick }: { onPick: (target: Target) => void }): VNode {
  const [query, setQuery] = useState('');
  const matching = rooms.value
    .filter(room => matches(titleOf(room), query) && mayPostIn(room.id))
    .sort((a, b) => b.active - a.active || b.created - a.created);
  // For a typed name, rank the user above any group DM that includes them.
  const groupDms = matching.filter(({ peers }) => query && peers);
  const own = matching.filter(room => !groupDms.includes(room)).slice(0, MAX_OFFERED);
  const people = useFoundPeople(query, MAX_OFFERED).filter(
    ({ id }) => id !== me.value && !own.some(({ peer }) => peer === id),
  );
  const item = (group: string, target: Target) => ({
    key: target.room ?? target.person,
    group,
    pick: () => onPick(target),
    content: <TargetName {...target} />,
  });
  const items = [
    ...own.map(({ id, peer }) => item(t('rooms'), { room: id, person: peer })),
    ...people.map(({ id = '' }) => item(t('people'), { person: id })),
    ...groupDms.slice(0, MAX_OFFERED).map(({ id }) => item(t('group-talks'), { room: id, person: '' })),
  ];
  return <Choice label={t('forward-find')} query={query} onQuery={setQuery} items={items} />;
}

function TargetName({ room = '', person }: Target): VNode {
  const known = roomOf(room).value;
  if (known && !person)
    return (
      <>
        <RoomIcon room={known} /> <span class="name">{titleOf(known)}</span>
      </>
    );
  return (
    <>
      <Avatar id={person} size="s" />{' '}
      <span class="name">
        <PersonName id={person} />
      </span>
      <small>{detailsOf(personOf(person).value)}</small>
    </>
  );
}

/**
 * Resolves to true once the message that was just sent is committed, or to false if it is refused or cannot be
 * delivered now.
 */
function isCommitted(room: string, text: string): Promise<boolean> {
  let stop: () => void;
  return new Promise<boolean>(resolve => {
    stop = effect(() => {
      const waiting = unsent.value.findLast(item => item.room === room && item.body.text === text);
      if (!waiting || waiting.seq) resolve(true);
      else if (waiting.refused || link.value !== 'up' || roomOf(room).value?.asOf) resolve(false);
    });
  }).finally(() => stop());
}

/** Whether the target room is confined at least as strictly as the source room. */
const staysInside = (source: string[] = [], target: string[] = []): boolean =>
  !source.length || (target.length > 0 && target.every(site => source.includes(site)));

function ForwardForm({ entry, target, onOther }: { entry: Entry; target: Target; onOther: () => void }): VNode {
  const { room: source = '', files } = entry.event;
  const { person } = target;
  const place = `${source}#forward-${entry.seq}`;
  const [comment, field] = useDraft(place, t('forward-comment'));
  const isPrivate = target.room !== source && roomOf(source).value?.visibility !== 'VISIBILITY_PUBLIC';
  const isOutside = roomOf(target.room ?? '').value?.outside || personOf(person).value?.zone === 'ZONE_OUTSIDE';
  const crowd = target.room && crowdWarning(target.room, { text: comment });
  const [withFiles, setWithFiles] = useState(false);
  const heading = useRef<HTMLParagraphElement>(null);
  const submit = async (): Promise<string | undefined> => {
    const text = quoteOf(quotedOf(entry), comment.trim());
    if (byteLength(text) > MAX_TEXT_BYTES) return t('too-long', { over: byteLength(text) - MAX_TEXT_BYTES });
    const opened = target.room
      ? undefined
      : (await request<{ room: RoomJson }>('RoomService/OpenDirectRoom', { person })).room;
    const room = target.room ?? opened?.id ?? '';
    if (opened) refresh();
    if (!staysInside(roomOf(source).peek()?.confined, (opened ?? roomOf(room).peek())?.confined))
      return t('forward-confined');
    if (comment.includes('@')) await readMembers(room);
    const copies = withFiles ? await (await import('../files/files.ts')).copiesOf(entry.event) : [];
    // Without a network these calls take long, and the user may have closed the dialog.
    if (!heading.current) return undefined;
    if (copies.length) {
      dropDraft(place);
      addToDraft(room, { text });
      attach(room, copies);
      navigate(pathOf(room));
      return undefined;
    }
    endDraft(place);
    await send(room, SEND, { text, ...mentionsIn(room, comment, [], '') }, { place });
    if (await isCommitted(room, text)) showToast(t('forwarded'));
    // In the target room, the user sees the message pending, or the reason for its refusal.
    else if (heading.current) navigate(pathOf(room));
    return undefined;
  };
  const warning = (text: string): VNode => (
    <p class="forward-warning" role="alert">
      <Icon of={TriangleAlert} size={16} /> {text}
    </p>
  );
  return (
    <DialogForm action={t('forward')} submit={submit} onCancel={() => dropDraft(place)}>
      <p ref={heading} class="forward-target">
        <TargetName {...target} />
        <button type="button" class="link" onClick={onOther}>
          {t('change')}
        </button>
      </p>
      {isPrivate && warning(t('forward-private'))}
      {isOutside && warning(t('forward-outside'))}
      <div class="quoted">
        <div class="text" inert>
          <Text text={quoteOf(quotedOf(entry))} />
        </div>
      </div>
      {files && (
        <label class="choice-line">
          <input type="checkbox" onChange={event => setWithFiles(event.currentTarget.checked)} />
          <span>
            {t('forward-with-files')} <small>{t(withFiles ? 'forward-in-field' : 'forward-files')}</small>
          </span>
        </label>
      )}
      {field}
      {crowd && warning(crowd)}
    </DialogForm>
  );
}
