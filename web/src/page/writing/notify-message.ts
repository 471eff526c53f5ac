// Decides whether a new message notifies the user, and describes it.
import type { ListThreadResponseJson, ListUnreadResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { notifyOf } from '../../model/sidebar.ts';
import { plainText } from '../../model/text.ts';
import type { EventJson } from '../../shared/messages.ts';
import { isPresent } from '../activity.ts';
import { mentionsCurrentUser } from '../groups.ts';
import { isFirst, showNotification } from '../notify.ts';
import { titleOf } from '../room/title.tsx';
import { route } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { call, loadPeople, me, personOf, roomOf } from '../session.ts';
import { markedNameOf } from '../ui/avatar.tsx';
import { t } from '../words.ts';

const MAX_BODY_LENGTH = 160;

export async function notifyIfWanted(event: EventJson): Promise<void> {
  // The user may open the room while the server is asked.
  if (!isInView(event) && (await shouldNotify(event)) && !isInView(event)) await show(event);
}

async function shouldNotify(event: EventJson): Promise<boolean> {
  const setting = notifyOf(roomOf(event.room ?? '').peek());
  if (setting === 'ROOM_NOTIFY_ALL') return true;
  return setting === 'ROOM_NOTIFY_MENTIONS' && ((await mentionsCurrentUser(event)) || (await isOwnThread(event)));
}

const THREAD_PAGE = 200;

/** Whether the event replies to the current user, or to a thread in which they have written. */
async function isOwnThread({ room = '', seq = '', threadSeq }: EventJson): Promise<boolean> {
  if (!threadSeq) return false;
  if (hasLevel3.peek()) {
    const { unread } = await call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [room] });
    return unread?.[0]?.replySeqs?.includes(seq) ?? false;
  }
  const body = { room, rootSeq: threadSeq, pageSize: THREAD_PAGE };
  const { events = [] } = await call<ListThreadResponseJson>('MessageService/ListThread', body);
  return events.some(({ sender }) => sender === me.peek());
}

function isInView(event: EventJson): boolean {
  return isPresent() && route()[1] === event.room;
}

async function show(event: EventJson): Promise<void> {
  const id = event.room ?? '';
  const sender = event.sender ?? '';
  const room = roomOf(id).peek();
  await loadPeople([sender, ...(room?.peers ?? [])]);
  const senderName = markedNameOf(personOf(sender).peek());
  const title = room && !room.peer ? `${senderName} · ${titleOf(room)}` : senderName;
  const options = {
    body: event.call
      ? t('notify-call')
      : (plainText(event.text ?? '') || (event.files ?? []).map(({ name }) => name).join(', ')).slice(
          0,
          MAX_BODY_LENGTH,
        ),
    // A notification replaces the room's previous notification, and alerts again.
    tag: id,
    renotify: true,
    icon: '/icon-192.png',
    data: event.threadSeq ? `/rooms/${id}/${event.seq}` : `/rooms/${id}`,
  };
  if (await isFirst(id, Number(event.seq))) await showNotification(title, options);
}
