// Assigns rooms to sidebar sections and computes their unread counts.
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import { isDm, isNewTo, isUnlisted, type Room } from '../shared/messages.ts';

/** The number of recent DMs that are listed in addition to unread DMs. The limit keeps the rooms below them visible. */
export const RECENT_DMS = 8;
export const FAVOURITES = 'favourites';

/** A section that the user created. */
export interface Section {
  id: string;
  name: string;
  /** Room ids, shortened by `shortId`. */
  rooms: readonly string[];
}

export interface Layout {
  favourites: readonly string[];
  sections: readonly Section[];
  /** Collapsed sections, which show only their unread rooms. */
  folded: readonly string[];
  /** Whether unread rooms move to a separate section at the top. */
  unreadFirst: boolean;
}

/** Shortens a room id. An account can store 8 kB of settings, which 200 full ids would fill. */
export const shortId = (room: string): string => room.slice(-10);

/** Returns the number of unread mentions of the user, plus unread replies in the user's threads. */
export const inboxCount = ({ mentions, replies = [] }: Room): number => mentions + replies.length;

/** Returns a room's notification setting. The default is all messages in DMs, and only mentions in other rooms. */
export function notifyOf(room: Room | undefined): RoomNotifyJson {
  const { notify = 'ROOM_NOTIFY_UNSPECIFIED' } = room ?? {};
  if (notify !== 'ROOM_NOTIFY_UNSPECIFIED') return notify;
  return room && isDm(room) ? 'ROOM_NOTIFY_ALL' : 'ROOM_NOTIFY_MENTIONS';
}

export const isMuted = ({ notify }: Room): boolean => notify === 'ROOM_NOTIFY_NOTHING';

/**
 * Returns the number on a room's badge. Thread replies count in the inbox instead, except in DMs, where every message
 * is addressed to the user. A muted room counts only what is also in the inbox.
 */
export function unreadCount(room: Room): number {
  const { unread, inThreads = 0, replies = [], mentions, archived } = room;
  if (archived) return 0;
  if (isMuted(room)) return isDm(room) ? inboxCount(room) : mentions;
  return isDm(room) ? Math.max(unread, replies.length) : Math.max(unread - inThreads, mentions);
}

/** Returns the number of unread messages that are addressed to the user: DMs, mentions and replies in their threads. */
export const addressedCount = (room: Room): number =>
  isDm(room) || room.archived ? unreadCount(room) : inboxCount(room);

export const needsAttention = (room: Room): boolean => (isDm(room) ? unreadCount(room) : room.mentions) > 0;

/** Whether the sidebar highlights the room: it has a count, is marked as unread, or is new to the user. */
export const isHighlighted = (room: Room): boolean =>
  unreadCount(room) > 0 || Boolean(room.marked) || (isNewTo(room) && !isMuted(room));

/** Whether there is anything to mark as read, even if the room is muted. */
export const hasUnread = (room: Room): boolean => isHighlighted({ ...room, notify: 'ROOM_NOTIFY_ALL' });

export const defaultSection = (room: Room): string => (isDm(room) ? 'direct' : 'rooms');

export function sectionOf(room: Room, { favourites, sections }: Layout): string {
  if (favourites.includes(room.id)) return FAVOURITES;
  return sections.find(({ rooms }) => rooms.includes(shortId(room.id)))?.id ?? defaultSection(room);
}

/** Moves rooms to the favourites or to a custom section. Any other target returns them to their default section. */
export function moveRooms(layout: Layout, ids: readonly string[], to: string): Pick<Layout, 'favourites' | 'sections'> {
  const change = (list: readonly string[], moving: readonly string[], isTarget: boolean): string[] => [
    ...list.filter(id => !moving.includes(id)),
    ...(isTarget ? moving : []),
  ];
  return {
    favourites: change(layout.favourites, ids, to === FAVOURITES),
    sections: layout.sections.map(section => ({
      ...section,
      rooms: change(section.rooms, ids.map(shortId), section.id === to),
    })),
  };
}

export interface View {
  /** The open room, which is always listed. */
  openRoom?: string | undefined;
  /** Whether the open room was unread when it was opened. It keeps its position until the user leaves it. */
  wasUnread?: boolean;
  allDms?: boolean;
}

export interface ListedSection {
  id: string;
  /** Set only for custom sections. */
  name?: string;
  rooms: Room[];
  /** The number of rooms in the section that are not listed. */
  hidden: number;
}

/**
 * Returns the sections from top to bottom. Rooms keep their order, except that DMs and mentions come first in the
 * unread section.
 */
export function arrange(all: readonly Room[], layout: Layout, { openRoom, wasUnread, allDms }: View): ListedSection[] {
  const placeOf = (room: Room): string =>
    layout.unreadFirst && (room.id === openRoom ? wasUnread : isHighlighted(room))
      ? 'unread-rooms'
      : sectionOf(room, layout);
  const placed = all
    .filter(room => !(room.archived || isUnlisted(room)) || room.id === openRoom)
    .map(room => ({ room, place: placeOf(room) }));
  const rank = (room: Room): number => (isDm(room) ? 0 : needsAttention(room) ? 1 : 2);
  const heads = [{ id: 'unread-rooms' }, { id: FAVOURITES }, { id: 'direct' }, ...layout.sections, { id: 'rooms' }];
  return heads.flatMap(head => {
    const { id } = head;
    const within = placed.filter(({ place }) => place === id).map(({ room }) => room);
    if (!within.length && (id === 'unread-rooms' || id === FAVOURITES)) return [];
    if (id === 'unread-rooms') within.sort((a, b) => rank(a) - rank(b));
    const listed = new Set(layout.folded.includes(id) ? [] : id === 'direct' && !allDms ? recent(within) : within);
    const rooms = within.filter(room => listed.has(room) || room.id === openRoom || isHighlighted(room));
    return { ...head, rooms, hidden: within.length - rooms.length };
  });
}

/** Returns the most recently active DMs. If this browser has seen no activity, a longer DM counts as more recent. */
const recent = (dms: Room[]): Room[] =>
  dms.toSorted((a, b) => b.active - a.active || b.head - a.head).slice(0, RECENT_DMS);
