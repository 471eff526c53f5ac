// Where something is written: a room, or a thread of it.
import { RoomTitle } from '../room/title.tsx';
import { t } from '../words.ts';

export const placeOf = (room = '', threadSeq?: string): string => (threadSeq ? `${room}/${threadSeq}` : room);

export const roomNameOf = (room = ''): string => RoomTitle.text(room) || t('room-left');

/** The address that leads to the field of a place. */
export const pathOf = (place: string): string => `/rooms/${place}${place.includes('/') ? '?thread' : ''}`;
