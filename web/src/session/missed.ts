// Finds the messages to notify of among those that a sync has counted, and that therefore never arrive live.
import type { ListNotificationsResponseJson } from '../gen/hansard/v1/push_pb.ts';
import { inboxCount, notifyOf } from '../model/sidebar.ts';
import type { EventJson, Room } from '../shared/messages.ts';
import type { Calls } from './calls.ts';

/** A room after a sync, and its newest seq before it. */
export type Missed = [room: Room, after: number];

/** Returns at most one message per room. Makes no call unless the counts show that one could notify. */
export async function missedMessages(calls: Calls, missed: Missed[]): Promise<EventJson[]> {
  const rooms = missed.filter(
    ([room, after]) =>
      room.head > after &&
      room.unread &&
      (notifyOf(room) === 'ROOM_NOTIFY_ALL' || (notifyOf(room) === 'ROOM_NOTIFY_MENTIONS' && inboxCount(room))),
  );
  if (!rooms.length) return [];
  const { notifications = [] } = await calls.call<ListNotificationsResponseJson>('AccountService/ListNotifications', {
    pageSize: 1000,
  });
  return rooms.flatMap(([{ id, head }, after]) => {
    const event = notifications.find(({ room }) => room === id)?.event;
    return Number(event?.seq) > after && Number(event?.seq) <= head ? { ...event, room: id } : [];
  });
}
