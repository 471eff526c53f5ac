// A place is where a message is written: a room (`ROOM`), or a thread in it (`ROOM/SEQ`).
import { RoomTitle } from '../room/title.tsx';
import { t } from '../words.ts';

export const placeOf = (room = '', threadSeq?: string): string => (threadSeq ? `${room}/${threadSeq}` : room);

export const roomNameOf = (room = ''): string => RoomTitle.text(room) || t('room-left');

/** Returns the URL path that opens the composer of a room or thread. */
export const pathOf = (place: string): string => `/rooms/${place}${place.includes('/') ? '?thread' : ''}`;
