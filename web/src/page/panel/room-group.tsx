// Lets an owner make a room's members follow a directory group, or all employees.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetRoomGroupResponseJson } from '../../gen/hansard/v1/room_pb.ts';
import type { Room } from '../../shared/messages.ts';
import { type Group, groupName, readGroups } from '../groups.ts';
import { showError } from '../room/actions.ts';
import { isOperator } from '../server.ts';
import { call, request } from '../session.ts';
import { FormDialog } from '../ui/form-dialog.tsx';
import { t } from '../words.ts';

const EVERYONE = 'everyone';

export function RoomGroup({ room }: { room: Room }): VNode | null {
  /** A group's id, `everyone`, or an empty string. Undefined until it is known. */
  const [current, setCurrent] = useState<string>();
  const reload = (): void => {
    const read = async (): Promise<void> => {
      const { group = '' } = await call<GetRoomGroupResponseJson>('RoomService/GetRoomGroup', { room: room.id });
      if (group && group !== EVERYONE) await readGroups();
      setCurrent(group);
    };
    read().catch(showError);
  };
  useEffect(reload, []);
  // Only an operator can choose a group, but every owner can stop following one.
  if (current === undefined || !(current || isOperator.value)) return null;
  const submit = async (form: FormData): Promise<void> => {
    const group = String(form.get('group'));
    if (group !== current) await request('RoomService/SetRoomGroup', { room: room.id, group });
  };
  return (
    <>
      <FormDialog title={t('room-group')} action={t('save')} isLink submit={submit} onDone={reload}>
        <GroupChoice current={current} isPublic={room.visibility === 'VISIBILITY_PUBLIC'} />
      </FormDialog>
      {current && (
        <small>
          {current === EVERYONE ? t('room-follows-everyone') : t('room-follows-group', { name: groupName(current) })}
        </small>
      )}
    </>
  );
}

function GroupChoice({ current, isPublic }: { current: string; isPublic: boolean }): VNode {
  const [groups, setGroups] = useState<Group[]>([]);
  const [chosen, choose] = useState(current);
  useEffect(() => {
    readGroups().then(setGroups, showError);
  }, []);
  // The current group is listed even if the directory has deleted it, so that saving cannot unlink it by accident.
  const ids = new Set([EVERYONE, ...groups.map(({ id = '' }) => id), current]);
  const offered = [...ids].filter(id => id && (isOperator.value || id === current));
  const effect = !chosen ? 'none' : chosen === EVERYONE ? 'everyone' : isPublic ? 'public' : 'private';
  return (
    <>
      <label>
        {t('room-group-label')}
        <select name="group" value={chosen} onChange={event => choose(event.currentTarget.value)}>
          <option value="">{t('room-group-none')}</option>
          {offered.map(id => (
            <option key={id} value={id}>
              {id === EVERYONE ? t('room-group-everyone') : groupName(id)}
            </option>
          ))}
        </select>
      </label>
      <p>{t('room-group-text', { effect })}</p>
    </>
  );
}
