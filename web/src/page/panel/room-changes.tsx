// Room settings that affect all members. Each change explains its consequences before it is made.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Room } from '../../shared/messages.ts';
import { showError } from '../room/actions.ts';
import { refuseTakenName } from '../room-name.ts';
import { level, request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { t } from '../words.ts';
import { RoomGroup } from './room-group.tsx';

/** No callback is needed: the change arrives as a room event, for its author as for all other members. */
const noop = (): void => undefined;

export function RoomChanges({ room }: { room: Room }): VNode | null {
  const { id, peers, archived, historyShared } = room;
  const isOwner = room.role === 'ROLE_OWNER';
  if (!(isOwner || peers) || room.peer || room.origin || room.asOf || (room.closed && !archived)) return null;
  const change = (title: string, text: string, method: string, body = {}): VNode => (
    <FormDialog
      key={title}
      title={t(title)}
      action={t(title)}
      isLink
      submit={() => request(`RoomService/${method}`, { room: id, ...body })}
      onDone={noop}
    >
      <p>{t(text)}</p>
    </FormDialog>
  );
  const access = (): VNode => {
    if (room.visibility === 'VISIBILITY_PUBLIC') return change('make-private', 'make-private-text', 'MakeRoomPrivate');
    if (historyShared) return change('unshare-history', 'unshare-history-text', 'ShareRoomHistory', { stop: true });
    return change('share-history', 'share-history-text', 'ShareRoomHistory');
  };
  return (
    <div class="room-changes">
      {!archived && !peers && <PostingSwitch room={room} />}
      {archived ? (
        change('unarchive-room', 'unarchive-room-text', 'ArchiveRoom', { unarchive: true })
      ) : (
        <Rename room={room} />
      )}
      {!archived && !peers && level.value >= 5 && <RoomGroup key={id} room={room} />}
      {!archived && !peers && [access(), change('archive-room', 'archive-room-text', 'ArchiveRoom')]}
    </div>
  );
}

/** Toggles optimistically, and reverts if the change is refused. */
function PostingSwitch({ room: { id, postingRestricted = false } }: { room: Room }): VNode {
  const [isOn, setOn] = useState(postingRestricted);
  useEffect(() => setOn(postingRestricted), [postingRestricted]);
  const toggle = (): void => {
    setOn(!isOn);
    request('RoomService/RestrictPosting', { room: id, stop: isOn }).catch(error => {
      setOn(isOn);
      showError(error);
    });
  };
  return (
    <label class="choice-line">
      <input type="checkbox" checked={isOn} onChange={toggle} />
      <span>
        {t('owners-post')} <small>{t('owners-post-text')}</small>
      </span>
    </label>
  );
}

function Rename({ room }: { room: Room }): VNode {
  const before = room.peers ? '' : room.name;
  const submit = async (form: FormData): Promise<void> => {
    const name = String(form.get('name')).trim();
    if (name === before) return;
    await refuseTakenName(name, room.id);
    await request('RoomService/RenameRoom', { room: room.id, name });
  };
  return (
    <FormDialog
      title={t(room.peers ? 'name-talk' : 'rename-room')}
      action={t('save')}
      isLink
      submit={submit}
      onDone={noop}
    >
      <label>
        {t('room-name')}
        <input
          name="name"
          defaultValue={before}
          required
          pattern=".*\S.*"
          maxlength={128}
          autocomplete="off"
          autofocus
        />
      </label>
      <p>{t(room.peers ? 'name-talk-text' : 'rename-room-text')}</p>
    </FormDialog>
  );
}
