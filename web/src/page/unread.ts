// The reader's own mark "unread from here", which holds on all devices until they next open the room.
import { tell } from './room/actions.ts';
import { request } from './session.ts';

/** With seq 0 the mark is cleared. */
export function markUnread(room: string, seq: number): void {
  request('MessageService/MarkUnread', { room, seq: String(seq) }).catch(tell);
}
