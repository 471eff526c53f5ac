// Where each room stands in the sidebar, and what it counts there.
import { isNewTo, isTalk, type Room } from '../shared/news.ts';

/** So many direct and group talks are listed beside the unread ones, so that rooms stay in sight below them. */
export const RECENT_TALKS = 8;
export const FAVOURITES = 'favourites';

/** A section that the reader has made. */
export interface Section {
  id: string;
  name: string;
  /** As `shortId` gives them. */
  rooms: readonly string[];
}

export interface Layout {
  favourites: readonly string[];
  sections: readonly Section[];
  /** Sections of which only what is unread is shown. */
  folded: readonly string[];
  /** What is unread leaves its section for one at the top. */
  unreadFirst: boolean;
}

/** An account keeps 8 kB of settings, which the whole ids of 200 rooms would fill. */
export const shortId = (room: string): string => room.slice(-10);

/** How many unread messages mention the reader, or reply in a thread of theirs. */
export const inboxCount = ({ mentions, replies = [] }: Room): number => mentions + replies.length;

/** Replies in other people's threads do not count, but for talks, where all is said to the reader. */
export function unreadCount(room: Room): number {
  const { unread, inThreads = 0, replies = [], archived } = room;
  if (archived) return 0;
  return isTalk(room)
    ? Math.max(unread, replies.length)
    : Math.max(unread - inThreads + replies.length, inboxCount(room));
}

export const isForReader = (room: Room): boolean => (isTalk(room) ? unreadCount(room) : inboxCount(room)) > 0;

/** Whether the sidebar marks it: for what was said there, on the reader's wish, or as a whole. */
export const hasNews = (room: Room): boolean => unreadCount(room) > 0 || Boolean(room.marked) || isNewTo(room);

/** Who has muted a room does not want its chatter at the top. */
export const standsFirst = (room: Room): boolean =>
  room.notify === 'ROOM_NOTIFY_NOTHING' ? Boolean(room.marked || inboxCount(room)) : hasNews(room);

export const usualSection = (room: Room): string => (isTalk(room) ? 'direct' : 'rooms');

export function sectionOf(room: Room, { favourites, sections }: Layout): string {
  if (favourites.includes(room.id)) return FAVOURITES;
  return sections.find(({ rooms }) => rooms.includes(shortId(room.id)))?.id ?? usualSection(room);
}

/** Moves rooms to the favourites or a section of the reader's. Any other target puts them where they usually stand. */
export function moved(layout: Layout, ids: readonly string[], to: string): Pick<Layout, 'favourites' | 'sections'> {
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
  here?: string | undefined;
  /** Whether that was unread when it was opened: it keeps its place until the reader leaves it. */
  wasUnread?: boolean;
  allTalks?: boolean;
}

export interface ListedSection {
  id: string;
  /** Only the reader's own have one. */
  name?: string;
  rooms: Room[];
  /** How many more it has than are listed. */
  hidden: number;
}

/** The sections from top to bottom. Rooms keep their order, except that among the unread what is said to the reader comes first. */
export function arrange(all: readonly Room[], layout: Layout, { here, wasUnread, allTalks }: View): ListedSection[] {
  const placeOf = (room: Room): string =>
    layout.unreadFirst && (room.id === here ? wasUnread : standsFirst(room)) ? 'unread-rooms' : sectionOf(room, layout);
  const placed = all.filter(room => !room.archived || room.id === here).map(room => ({ room, place: placeOf(room) }));
  const rank = (room: Room): number => (isTalk(room) ? 0 : isForReader(room) ? 1 : 2);
  const heads = [{ id: 'unread-rooms' }, { id: FAVOURITES }, { id: 'direct' }, ...layout.sections, { id: 'rooms' }];
  return heads.flatMap(head => {
    const { id } = head;
    const within = placed.filter(({ place }) => place === id).map(({ room }) => room);
    if (!within.length && (id === 'unread-rooms' || id === FAVOURITES)) return [];
    if (id === 'unread-rooms') within.sort((a, b) => rank(a) - rank(b));
    const listed = new Set(layout.folded.includes(id) ? [] : id === 'direct' && !allTalks ? recent(within) : within);
    const rooms = within.filter(room => listed.has(room) || room.id === here || hasNews(room));
    return { ...head, rooms, hidden: within.length - rooms.length };
  });
}

/** Of talks in which this browser has heard nothing yet, the longer ones are taken for the more recent. */
const recent = (talks: Room[]): Room[] =>
  talks.toSorted((a, b) => b.active - a.active || b.head - a.head).slice(0, RECENT_TALKS);
