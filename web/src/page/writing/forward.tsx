// Quoting and forwarding. Both send ordinary messages, so the rules of the target room apply.

import { effect } from '@preact/signals';
import { TriangleAlert } from 'lucide';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { matches } from '../../model/find.ts';
import { type Quoted, quoteOf } from '../../model/quote.ts';
import { bytesOf, MOST_BYTES } from '../../model/text.ts';
import type { Entry } from '../../model/timeline.ts';
import { useFoundPeople } from '../directory.ts';
import { addToDraft, dropDraft, endDraft } from '../drafts.ts';
import { attach } from '../files/attached.ts';
import { mayPostIn } from '../room/actions.ts';
import { mentionsIn, readMembers } from '../room/members.ts';
import { SEND } from '../room/saying.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { go } from '../route.ts';
import { link, me, personOf, refresh, request, roomOf, rooms, send, unsent } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Choice } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf, whatOf } from '../ui/name.ts';
import { Text } from '../ui/text.tsx';
import { say } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { crowdWarning } from './audience.tsx';
import { DialogForm, showDialog, useDraft } from './dialogs.tsx';
import { pathOf } from './places.ts';

const MOST_OFFERED = 8;
/** A quote in the composer leaves this many bytes for the reply. */
const ANSWER_BYTES = 2000;

/** A room, a user, or both if a DM with that user exists. */
interface Target {
  room?: string;
  person: string;
}

function quotedOf({ event: { room, sender = '', files }, seq, text }: Entry): Quoted {
  return { author: nameOf(personOf(sender).peek()), address: `${location.origin}/rooms/${room}/${seq}`, text, files };
}

export function quote(entry: Entry, place: string): void {
  addToDraft(place, { text: `${quoteOf(quotedOf(entry), '', MOST_BYTES - ANSWER_BYTES)}\n\n` });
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
  const [words, setWords] = useState('');
  const fitting = rooms.value
    .filter(room => matches(titleOf(room), words) && mayPostIn(room.id))
    .sort((a, b) => b.active - a.active || b.created - a.created);
  // For a typed name, rank the user above any group DM that includes them.
  const talks = fitting.filter(({ peers }) => words && peers);
  const own = fitting.filter(room => !talks.includes(room)).slice(0, MOST_OFFERED);
  const people = useFoundPeople(words, MOST_OFFERED).filter(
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
    ...talks.slice(0, MOST_OFFERED).map(({ id }) => item(t('group-talks'), { room: id, person: '' })),
  ];
  return <Choice label={t('forward-find')} words={words} onWords={setWords} items={items} />;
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
      <small>{whatOf(personOf(person).value)}</small>
    </>
  );
}

/** Whether the message that was just sent is committed, as opposed to refused or waiting for a connection. */
function arrives(room: string, text: string): Promise<boolean> {
  let stop: () => void;
  return new Promise<boolean>(resolve => {
    stop = effect(() => {
      const waiting = unsent.value.findLast(one => one.room === room && one.body.text === text);
      if (!waiting || waiting.seq) resolve(true);
      else if (waiting.refused || link.value !== 'up' || roomOf(room).value?.asOf) resolve(false);
    });
  }).finally(() => stop());
}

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
    if (bytesOf(text) > MOST_BYTES) return t('too-long', { over: bytesOf(text) - MOST_BYTES });
    const room =
      target.room ?? (await request<{ room: RoomJson }>('RoomService/OpenDirectRoom', { person })).room.id ?? '';
    if (!target.room) refresh();
    if (comment.includes('@')) await readMembers(room);
    const copies = withFiles ? await (await import('../files/files.ts')).copiesOf(entry.event) : [];
    // Without a network these calls take long, and the user may have closed the dialog.
    if (!heading.current) return undefined;
    if (copies.length) {
      dropDraft(place);
      addToDraft(room, { text });
      attach(room, copies);
      go(pathOf(room));
      return undefined;
    }
    endDraft(place);
    await send(room, SEND, { text, ...mentionsIn(room, comment, [], '') }, { place });
    if (await arrives(room, text)) say(t('forwarded'));
    // In the target room, the user sees the message pending, or the reason for its refusal.
    else if (heading.current) go(pathOf(room));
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
