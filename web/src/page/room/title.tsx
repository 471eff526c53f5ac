// A room's title: its name, or the names of the other members.

import { computed } from '@preact/signals';
import { Archive, Hash, Lock, StickyNote, Users } from 'lucide';
import type { VNode } from 'preact';
import { isNotes, type Room } from '../../shared/messages.ts';
import { personOf, roomOf, rooms } from '../session.ts';
import { Avatar, markedNameOf } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf, stripBidi } from '../ui/name.ts';
import { language, t } from '../words.ts';

export function RoomTitle({ id }: { id: string }): VNode {
  return <>{RoomTitle.text(id)}</>;
}

RoomTitle.text = (id: string): string => {
  const room = roomOf(id).value;
  return room ? titleOf(room) : '';
};

export const namesOf = (people: readonly string[]): string =>
  people
    .map(id => nameOf(personOf(id).value))
    .sort((a, b) => a.localeCompare(b))
    .join(', ');

export function titleOf(room: Room): string {
  if (room.peers) return namesOf(room.peers) || t(room.abandoned ? 'only-you' : 'notes-to-self');
  return room.peer ? markedNameOf(personOf(room.peer).value) : stripBidi(room.name);
}

/** A computed signal, because sorting hundreds of rooms is slow. */
export const roomsByTitle = computed(() => {
  const { compare } = new Intl.Collator(language(), { numeric: true });
  const titles = new Map(rooms.value.map(room => [room, titleOf(room)]));
  return [...titles].sort(([, a], [, b]) => compare(a, b)).map(([room]) => room);
});

export function RoomIcon({
  room,
  size = 18,
}: {
  room: Pick<Room, 'peer' | 'peers' | 'abandoned' | 'archived' | 'visibility'>;
  size?: number;
}): VNode {
  if (room.peer) return <Avatar id={room.peer} size="s" presence />;
  if (isNotes(room)) return <Icon of={StickyNote} size={size} />;
  if (room.peers || room.archived) return <Icon of={room.peers ? Users : Archive} size={size} />;
  return <Icon of={room.visibility === 'VISIBILITY_PUBLIC' ? Hash : Lock} size={size} />;
}
