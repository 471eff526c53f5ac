// What pages and the worker that holds the session say to each other.
import type { StatusJson } from '../gen/google/rpc/status_pb.ts';
import type { EventJson, GapJson, Role, RoleJson, VisibilityJson } from '../gen/hansard/v1/event_pb.ts';
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import type { AvailabilityJson, OfficeAloneJson } from '../gen/hansard/v1/session_pb.ts';
import type { Fault } from '../session/fault.ts';
import type { ProvisionalMark } from './provisional.ts';

export type { EventJson, GapJson, Role, RoleJson, StatusJson, VisibilityJson };

/** `offline`: no router answers, and it is tried again and again. `notice`: the person has to accept a notice first; all that waits goes on
 * waiting. */
export type LinkState = 'connecting' | 'up' | 'offline' | 'signed-out' | 'notice';

export interface Room {
  id: string;
  name: string;
  topic: string;
  visibility: VisibilityJson;
  role: RoleJson;
  /** The other one of a direct room. */
  peer: string;
  /** The others of a group talk, and absent from every other room. */
  peers?: string[] | undefined;
  members: number;
  created: number;
  /** It takes nothing more, which is also so while it is archived. */
  closed: boolean;
  archived?: boolean | undefined;
  /** New members of a private room read what was said before they came. */
  historyShared?: boolean | undefined;
  /** Only its owners post; the others reply in threads. */
  postingRestricted?: boolean | undefined;
  /** Somebody of another company is in it. */
  outside: boolean;
  /** The office that it is at home in; empty if it is the whole company's. */
  home: string;
  /** Of a branch: the room that it branches from. */
  origin: string;
  /** It can't be reached, and is known as it stood then, milliseconds; -1 if nobody says when, 0 if it can be reached. */
  asOf: number;
  /** From SyncRooms. Absent if the next sync must return the room. */
  version?: string | undefined;
  /** The `listVersions` that came with `version`. */
  lists?: string[] | undefined;
  /** The newest seq. */
  head: number;
  /** All up to here is read. */
  read: number;
  /** Messages above the read mark. */
  unread: number;
  /** Those of them that mention the person. */
  mentions: number;
  /** The seqs of those others of them that reply in a thread of the person's. */
  replies?: number[] | undefined;
  /** How many of the unread messages are replies, in anybody's thread. */
  inThreads?: number | undefined;
  /** The message from which on the person has marked it as unread. */
  marked?: number | undefined;
  notify: RoomNotifyJson;
  /** When something was last said, as far as this browser has noticed, milliseconds; 0 if unknown. */
  active: number;
}

export interface SentFile {
  name: string;
  type: string;
  size: number;
  /** Its upload's address. */
  upload: string;
}

/** Something written that is not on the record yet, as the browser's store has it. */
export interface Unsent {
  /** Ascends in the order of writing. */
  order?: number;
  /** The request id. */
  id: string;
  person: string;
  room: string;
  /** Such as `MessageService/SendMessage`. */
  method: string;
  body: { text?: string; targetSeq?: string; threadSeq?: string } & Record<string, unknown>;
  /** The files that go with it, to be shown until it is on the record, or to be attached again. */
  files?: readonly SentFile[];
  written: number;
  /** Why it will never be committed. */
  refused?: Fault;
  /** Its place in the record, which pages have not been told of yet. */
  seq?: number;
  /** The other member of a direct conversation, for reopening it after a failover. */
  peer?: string | undefined;
  /** The reason of the last retryable refusal. */
  delayedBy?: string;
  /** When its provisional ack arrived, in milliseconds. Such an entry counts as sent. */
  keptSince?: number;
  /** The seq in `body` belongs to the direct conversation that replaces the lost `room`. */
  targetsNewRoom?: boolean;
  /** A failover lost it, and the resend was refused. */
  wasLost?: boolean;
}

export interface Presence {
  availability: AvailabilityJson;
  until: number;
}

/** Whether it is a direct talk or a group talk, which are known by their people. */
export const isTalk = ({ peer, peers }: Room): boolean => Boolean(peer || peers);

/** A group talk with nobody else in it serves for notes. */
export const isNotes = ({ peers }: Pick<Room, 'peers'>): boolean => peers?.length === 0;

/** Whether somebody else has put the person into it, and they have never looked at it. Who makes a room owns it. */
export const isNewTo = ({ read, role, peer, peers, closed }: Room): boolean =>
  !read && !peer && !isNotes({ peers }) && !closed && role !== 'ROLE_OWNER';

/** A branch has the members of its origin. */
export const mayInvite = ({ closed, origin, asOf, role }: Room): boolean =>
  !closed && !origin && !asOf && role !== 'ROLE_GUEST';

/** The router's office, where rooms have homes. */
export interface Office {
  site: string;
  /** Absent unless it is cut off from the others. */
  alone?: OfficeAloneJson | undefined;
}

/** A change of what all pages know. What is absent has not changed. */
export interface News {
  link?: LinkState;
  /** Why somebody has to sign in again. */
  fault?: Fault | undefined;
  me?: string;
  /** Addresses at which other routers of the company serve this page. */
  routers?: string[];
  office?: Office | undefined;
  /** The cluster's feature level; 0 if the router does not report it. */
  level?: number;
  rooms?: Room[];
  /** All rooms are known, and not some only. */
  listed?: boolean;
  gone?: string[];
  unsent?: Unsent[];
  provisional?: ProvisionalMark[];
  /** What pages have handed over to be sent. */
  taken?: string[];
  presence?: [string, Presence][];
  typing?: { room: string; person: string }[];
  /** Of watched rooms, in order; doubles may be among them. */
  events?: { room: string; event?: EventJson; gap?: GapJson }[];
  /** Watched rooms in which too much has happened meanwhile: their history is to be read again. */
  reset?: string[];
  /** Messages that this page shall notify of, as the one of all pages that does. */
  notify?: EventJson[];
  /** The saved messages are to be read anew. */
  savedChanged?: true;
  /** The account's settings are, as another device has changed them. */
  settingsChanged?: true;
  /** The scheduled messages are. */
  scheduledChanged?: true;
  /** The messages that the person has yet to confirm are. */
  unacknowledgedChanged?: true;
  /** The threads that the person follows are, or how far they are read. */
  threadsChanged?: true;
}

export type ToWorker =
  | { do: 'begin'; token?: string | undefined; signedIn?: boolean }
  | { do: 'call'; id: number; method: string; body: object; once: boolean }
  | { do: 'token'; id: number }
  | { do: 'send'; unsent: Unsent }
  | { do: 'forget'; id: string }
  | { do: 'watch'; room: string; after: number }
  | { do: 'unwatch'; room: string }
  | { do: 'typing'; room: string }
  | { do: 'presence'; availability: AvailabilityJson; until?: string | undefined }
  /** Whether the page can be seen, and the room that somebody has before their eyes there. */
  | { do: 'look'; visible: boolean; sees: string }
  /** Asks whether the worker lives, and says that the page does. */
  | { do: 'alive' }
  | { do: 'refresh' }
  | { do: 'sign-out' }
  | { do: 'leave' };

export type ToPage = { news: News } | { answer: number; body?: object; fault?: Fault } | { alive: true };

/** Adds later news to earlier ones. */
export function merge(into: News, news: News): void {
  const { rooms, gone, taken, presence, typing, events, reset, notify, ...latest } = news;
  Object.assign(into, latest);
  if (rooms) {
    const newer = new Set(rooms.map(room => room.id));
    into.rooms = [...(into.rooms ?? []).filter(room => !newer.has(room.id)), ...rooms];
    if (into.gone) into.gone = into.gone.filter(id => !newer.has(id));
  }
  if (gone) {
    into.gone = [...(into.gone ?? []), ...gone];
    if (into.rooms) into.rooms = into.rooms.filter(room => !gone.includes(room.id));
  }
  if (taken) into.taken = [...(into.taken ?? []), ...taken];
  if (presence) into.presence = [...(into.presence ?? []), ...presence];
  if (typing) into.typing = [...(into.typing ?? []), ...typing];
  if (events) into.events = [...(into.events ?? []), ...events];
  if (reset) into.reset = [...(into.reset ?? []), ...reset];
  if (notify) into.notify = [...(into.notify ?? []), ...notify];
}
