// Quoting and forwarding. Both send ordinary messages, so the rules of the target room apply.

import { effect } from '@preact/signals';
import { TriangleAlert } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { captionOf } from '../../model/files.ts';
import { matches } from '../../model/find.ts';
import { HIDDEN_ORIGIN, type Quoted, quoteOf } from '../../model/quote.ts';
import { byteLength, MAX_TEXT_BYTES } from '../../model/text.ts';
import type { Entry } from '../../model/timeline.ts';
import { Refused } from '../../session/fault.ts';
import type { SentFile } from '../../shared/messages.ts';
import { useFoundPeople } from '../directory.ts';
import { addToDraft, dropDraft, endDraft } from '../drafts.ts';
import { mayPostIn } from '../room/actions.ts';
import { mentionsIn, readMembers } from '../room/members.ts';
import { messageOf } from '../room/open-room.ts';
import { SEND } from '../room/sending.ts';
import { RoomIcon, titleOf } from '../room/title.tsx';
import { navigate } from '../route.ts';
import { link, me, personOf, refresh, request, roomOf, rooms, send, unsent } from '../session.ts';
import { Avatar, authorOf, markedNameOf, PersonName } from '../ui/avatar.tsx';
import { Choice } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { detailsOf, stripBidi } from '../ui/name.ts';
import { Text } from '../ui/text.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { crowdWarning } from './audience.tsx';
import { DialogForm, showDialog, useDraft } from './dialogs.tsx';
import { withEmojiNamesReplaced } from './emoji-names.ts';
import { messengerOf } from './imported.tsx';
import { pathOf } from './places.ts';

const CLEAN = 'FILE_STATE_CLEAN';
const MAX_OFFERED = 8;
/** A quote in the composer leaves this many bytes for the reply. */
const REPLY_BYTES = 2000;

/** A room, a user, or both if a DM with that user exists. */
interface Target {
  room?: string;
  person: string;
}

function quotedOf({ event, seq, text }: Entry, isOutside = false): Quoted {
  const { room, sender = '', files } = event;
  return {
    author: markedNameOf(personOf(authorOf(sender)).peek()),
    address: `${isOutside ? HIDDEN_ORIGIN : location.origin}/rooms/${room}/${seq}`,
    text: captionOf(text, files),
    files,
    messenger: messengerOf(event),
  };
}

export function quote(entry: Entry, place: string): void {
  const quoted = quotedOf(entry, roomOf(entry.event.room ?? '').peek()?.outside);
  addToDraft(place, { text: `${quoteOf(quoted, '', MAX_TEXT_BYTES - REPLY_BYTES)}\n\n` });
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
  const { room: source = '', files = [] } = entry.event;
  const { person } = target;
  const place = `${source}#forward-${entry.seq}`;
  const [comment, field] = useDraft(place, t('forward-comment'));
  const isPrivate = target.room !== source && roomOf(source).value?.visibility !== 'VISIBILITY_PUBLIC';
  const isOutside = roomOf(target.room ?? '').value?.outside || personOf(person).value?.zone === 'ZONE_OUTSIDE';
  const crowd = target.room && crowdWarning(target.room, { text: comment });
  const roomName = stripBidi(roomOf(source).value?.name ?? '');
  const [showsName, setShowsName] = useState(!isPrivate);
  const [omitted, setOmitted] = useState<number[]>([]);
  const [copying, setCopying] = useState('');
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);
  const indexes = files.flatMap(({ state }, at) => (state === CLEAN && !omitted.includes(at) ? at : []));
  const quoted: Quoted = {
    ...quotedOf(entry, isOutside),
    files: files.filter((_, at) => !indexes.includes(at)),
    source: { time: entry.time, roomName: showsName ? roomName : '' },
  };
  /** Returns the uploaded copies, or the reason why there are none. */
  const copyTo = async (room: string): Promise<SentFile[] | string> => {
    if (!indexes.length) return [];
    const { uploadCopies } = await import('../files/copies.ts');
    let name = '';
    const onFile = (next: string): void => {
      name = stripBidi(next);
      setCopying(name);
    };
    return uploadCopies({ event: entry.event, indexes, room, signal: closed.signal, onFile })
      .catch(error =>
        t('forward-not-copied', { name, why: error instanceof Refused ? messageOf(error) : `${t('no-network')}.` }),
      )
      .finally(() => setCopying(''));
  };
  const submit = async (): Promise<string | undefined> => {
    const text = quoteOf(quoted, await withEmojiNamesReplaced(comment.trim()));
    if (byteLength(text) > MAX_TEXT_BYTES) return t('too-long', { over: byteLength(text) - MAX_TEXT_BYTES });
    const opened = target.room
      ? undefined
      : (await request<{ room: RoomJson }>('RoomService/OpenDirectRoom', { person })).room;
    const room = target.room ?? opened?.id ?? '';
    if (opened) refresh();
    if (!staysInside(roomOf(source).peek()?.confined, (opened ?? roomOf(room).peek())?.confined))
      return t('forward-confined');
    if (comment.includes('@')) await readMembers(room);
    const copies = await copyTo(room);
    // These calls can take long, and the user may have closed the dialog.
    if (closed.signal.aborted) return undefined;
    if (typeof copies === 'string') return copies;
    endDraft(place);
    const uploads = copies.length ? { files: copies.map(({ upload }) => upload.split('/').at(-1)) } : {};
    await send(room, SEND, { text, ...mentionsIn(room, comment, [], ''), ...uploads }, { place, files: copies });
    if (await isCommitted(room, text)) showToast(t('forwarded'));
    // In the target room, the user sees the message pending, or the reason for its refusal.
    else if (!closed.signal.aborted) navigate(pathOf(room));
    return undefined;
  };
  const warning = (text: string): VNode => (
    <p class="forward-warning" role="alert">
      <Icon of={TriangleAlert} size={16} /> {text}
    </p>
  );
  return (
    <DialogForm action={t('forward')} submit={submit} onCancel={() => dropDraft(place)}>
      <p class="forward-target">
        <TargetName {...target} />
        <button type="button" class="link" onClick={onOther}>
          {t('change')}
        </button>
      </p>
      {isPrivate && warning(t('forward-private'))}
      {isOutside && warning(t('forward-outside'))}
      <div class="quoted">
        <div class="text" inert>
          <Text text={quoteOf(quoted)} />
        </div>
      </div>
      {isPrivate && roomName && (
        <label class="choice-line">
          <input
            type="checkbox"
            checked={showsName}
            disabled={Boolean(copying)}
            onChange={() => setShowsName(!showsName)}
          />
          <span>{t('forward-name', { name: roomName })}</span>
        </label>
      )}
      {files.map(({ name = '', state = '' }, at) => (
        <label key={at} class="choice-line">
          <input
            type="checkbox"
            checked={indexes.includes(at)}
            disabled={state !== CLEAN || Boolean(copying)}
            onChange={() => setOmitted(omitted.includes(at) ? omitted.filter(other => other !== at) : [...omitted, at])}
          />
          <span>
            {t('forward-file', { name: stripBidi(name) })}
            {state !== CLEAN && <small>{t('forward-file-blocked', { state })}</small>}
          </span>
        </label>
      ))}
      {field}
      {crowd && warning(crowd)}
      {copying && <small role="status">{t('forward-copying', { name: copying })}</small>}
    </DialogForm>
  );
}
