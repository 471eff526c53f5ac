// Shows and edits the extent of a scope or legal hold: users, groups, rooms, dates and words. Each field narrows it.
import { X } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ExtentJson } from '../../gen/hansard/v1/audit_pb.ts';
import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { matches } from '../../model/find.ts';
import { publicRooms } from '../directory.ts';
import { groupName, readGroups } from '../groups.ts';
import { titleOf } from '../room/title.tsx';
import { call, personOf, roomOf, rooms } from '../session.ts';
import { Choice } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';
import { startOfDay, zonedMoment } from './zoned.ts';

const MAX_CHOICES = 8;
const ROOM_ID = /[0-9a-f]{32}/;

/** The cached names of rooms that the current user is not a member of. */
const names = new Map<string, string>();

/** Loads the names of rooms that the user is not a member of, and re-renders when they arrive. */
export function useRoomNames(rooms: readonly string[]): void {
  const [, rerender] = useState(0);
  useEffect(() => {
    for (const id of rooms.filter(id => !names.has(id) && !roomOf(id).peek())) {
      call<{ room: RoomJson }>('RoomService/GetRoom', { room: id }).then(
        ({ room }) => {
          names.set(id, room.name ?? '');
          rerender(Date.now());
        },
        () => undefined,
      );
    }
  }, [rooms.join()]);
}

export function RoomName({ id }: { id: string }): VNode {
  useRoomNames([id]);
  return <>{roomName(id)}</>;
}

/** Describes an extent in words, such as "What Ann could see, in ops, since 1 March". */
export function ExtentText({ extent }: { extent: ExtentJson | undefined }): VNode {
  const { people = [], groups = [], rooms = [], from, until, words = [] } = extent ?? {};
  const [, rerender] = useState(0);
  useRoomNames(rooms);
  useEffect(() => {
    if (groups.length) void readGroups().then(() => rerender(1));
  }, [extent]);
  const list = (all: string[], type: Intl.ListFormatType = 'conjunction'): string =>
    new Intl.ListFormat(document.documentElement.lang, { type }).format(all);
  const parts = [
    people.length > 0 && t('extent-people', { names: list(people.map(id => nameOf(personOf(id).value))) }),
    groups.length > 0 && t('extent-people', { names: list(groups.map(groupName)) }),
    rooms.length > 0 && t('extent-rooms', { names: list(rooms.map(roomName)) }),
    from && t('extent-from', { day: zonedMoment(Date.parse(from)) }),
    until && t('extent-until', { day: zonedMoment(Date.parse(until)) }),
    words.length > 0 &&
      t('extent-words', {
        words: list(
          words.map(word => `“${word}”`),
          'disjunction',
        ),
      }),
  ];
  return <>{parts.filter(Boolean).join(', ')}</>;
}

export function roomName(id: string): string {
  const room = roomOf(id).value;
  return (room ? titleOf(room) : names.get(id)) || id.slice(0, 8);
}

/** Whether no field is set. The forms reject such an extent, because it would cover the entire audit log. */
export const isEmptyExtent = (extent: ExtentJson): boolean =>
  !Object.values(extent).some(part => (Array.isArray(part) ? part.length : part));

interface FieldsProps {
  extent: ExtentJson;
  change: (extent: ExtentJson) => void;
  /** A legal hold can also filter by words, but not by groups. */
  isHold?: boolean;
}

export function ExtentFields({ extent, change, isHold }: FieldsProps): VNode {
  const { people = [], groups = [], rooms = [], from = '', until = '', words = [] } = extent;
  const add = (all: string[], id: string): string[] => [...all.filter(other => other !== id), id];
  const drop = (all: string[], id: string): string[] => all.filter(other => other !== id);
  const shown = (moment: string, daysLater = 0): string => {
    if (!moment) return '';
    const date = new Date(Date.parse(moment) - new Date(moment).getTimezoneOffset() * 60_000);
    date.setUTCDate(date.getUTCDate() - daysLater);
    return date.toISOString().slice(0, 10);
  };
  return (
    <fieldset class="extent">
      <legend>{t(isHold ? 'hold-what' : 'scope-what')}</legend>
      <div class="chips">
        {people.map(id => (
          <Chip key={id} onClick={() => change({ ...extent, people: drop(people, id) })}>
            {nameOf(personOf(id).value)}
          </Chip>
        ))}
        {groups.map(id => (
          <Chip key={id} onClick={() => change({ ...extent, groups: drop(groups, id) })}>
            {groupName(id)}
          </Chip>
        ))}
        {rooms.map(id => (
          <Chip key={id} onClick={() => change({ ...extent, rooms: drop(rooms, id) })}>
            # {roomName(id)}
          </Chip>
        ))}
        <Popup label={t('add-person')} class="chip" isPlain role="dialog" button={t('add-person')}>
          {close => (
            <PersonPicker
              withSelf
              withImported
              onPick={id => {
                close();
                change({ ...extent, people: add(people, id) });
              }}
            />
          )}
        </Popup>
        {!isHold && (
          <Popup label={t('add-group')} class="chip" isPlain role="dialog" button={t('add-group')}>
            {close => (
              <GroupPicker
                onPick={id => {
                  close();
                  change({ ...extent, groups: add(groups, id) });
                }}
              />
            )}
          </Popup>
        )}
        <Popup label={t('add-talk')} class="chip" isPlain role="dialog" button={t('add-talk')}>
          {close => (
            <ConversationPicker
              onPick={id => {
                close();
                change({ ...extent, rooms: add(rooms, id) });
              }}
            />
          )}
        </Popup>
      </div>
      <div class="between">
        <label>
          {t('from')}
          <input
            type="date"
            value={shown(from)}
            onChange={event => change({ ...extent, from: startOfDay(event.currentTarget.value) })}
          />
        </label>
        <label>
          {t('to')}
          <input
            type="date"
            value={shown(until, 1)}
            onChange={event => change({ ...extent, until: startOfDay(event.currentTarget.value, 1) })}
          />
        </label>
      </div>
      {isHold && (
        <label>
          {t('hold-words')}
          <input
            defaultValue={words.join(', ')}
            placeholder={t('hold-words-hint')}
            autocomplete="off"
            onChange={event => {
              const typed = event.currentTarget.value.split(',').map(word => word.trim());
              change({ ...extent, words: typed.filter(Boolean) });
            }}
          />
        </label>
      )}
    </fieldset>
  );
}

export function Chip({ onClick, children }: { onClick: () => void; children: ComponentChildren }): VNode {
  return (
    <button type="button" class="chip chosen" title={t('take-away')} onClick={onClick}>
      {children} <Icon of={X} size={14} />
      <span class="unseen">{t('take-away')}</span>
    </button>
  );
}

interface PickerProps {
  onPick: (id: string) => void;
}

export function GroupPicker({ onPick }: PickerProps): VNode {
  const [query, setQuery] = useState('');
  const [found, setFound] = useState<{ id?: string; name?: string }[]>([]);
  useEffect(() => {
    readGroups().then(setFound, () => undefined);
  }, []);
  const items = found
    .filter(({ name = '' }) => matches(name, query))
    .slice(0, MAX_CHOICES)
    .map(({ id = '', name }) => ({ key: id, pick: () => onPick(id), content: name }));
  return <Choice label={t('find-group')} query={query} onQuery={setQuery} items={items} />;
}

/** Picks a room that the user knows by name. Other rooms and DMs are picked by pasting their URL or id. */
export function ConversationPicker({ onPick }: PickerProps): VNode {
  const [query, setQuery] = useState('');
  const [others, setOthers] = useState<RoomJson[]>([]);
  useEffect(() => {
    publicRooms().then(setOthers, () => undefined);
  }, []);
  const known = new Map(rooms.value.map(room => [room.id, titleOf(room)]));
  for (const { id = '', name = '' } of others) {
    names.set(id, name);
    known.set(id, name);
  }
  const id = ROOM_ID.exec(query)?.[0];
  const found = [...known].filter(([, name]) => matches(name, query));
  const items = (id ? [[id, roomName(id)] as const] : found.slice(0, MAX_CHOICES)).map(([id, name]) => ({
    key: id,
    pick: () => onPick(id),
    content: `# ${name}`,
  }));
  return <Choice label={t('find-talk')} query={query} onQuery={setQuery} items={items} />;
}
