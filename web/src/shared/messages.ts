// The messages between pages and the worker that holds the session.
import type { StatusJson } from '../gen/google/rpc/status_pb.ts';
import type { EventJson, GapJson, Role, RoleJson, VisibilityJson } from '../gen/hansard/v1/event_pb.ts';
import type { RoomNotifyJson } from '../gen/hansard/v1/room_pb.ts';
import type { AvailabilityJson, OfficeAloneJson } from '../gen/hansard/v1/session_pb.ts';
import type { Fault } from '../session/fault.ts';
import type { ProvisionalMark } from './provisional.ts';

export type { EventJson, GapJson, Role, RoleJson, StatusJson, VisibilityJson };

/**
 * - `offline`: no router responds, and the worker keeps retrying.
 * - `notice`: the user must accept a notice first. Pending requests wait until then.
 */
export type LinkState = 'connecting' | 'up' | 'offline' | 'signed-out' | 'notice';

export interface Room {
  id: string;
  name: string;
  topic: string;
  visibility: VisibilityJson;
  role: RoleJson;
  /** The other member of a DM. */
  peer: string;
  /** The other members of a group DM. Absent for all other rooms. */
  peers?: string[] | undefined;
  /** All other members have left this group DM. */
  abandoned?: boolean | undefined;
  members: number;
  created: number;
  /** The room accepts no more messages. Also true while it is archived. */
  closed: boolean;
  archived?: boolean | undefined;
  /** New members of a private room can read the messages from before they joined. */
  historyShared?: boolean | undefined;
  /** Only owners can post. Other members can reply in threads. */
  postingRestricted?: boolean | undefined;
  /** Another user opened this DM or group DM, and it has no message yet. */
  awaitsMessage?: boolean | undefined;
  joinedByImport?: boolean | undefined;
  /** The room has an external member. */
  outside: boolean;
  /** The room's home office. Empty for a company-wide room. */
  home: string;
  /** The only sites at which the room's content is stored. Undefined if the room is not confined. */
  confined?: string[] | undefined;
  /** For a branch, the room that it continues. */
  origin: string;
  /**
   * If the room is unreachable, the time of its known state in milliseconds, or -1 if unknown. 0 if it is reachable.
   */
  asOf: number;
  /** From SyncRooms. Absent if the next sync must return the room. */
  version?: string | undefined;
  /**
   * The versions of the user's saved messages, scheduled messages and pending confirmations that came with `version`.
   */
  lists?: string[] | undefined;
  /** The newest seq. */
  head: number;
  /** The seq of the read mark. */
  read: number;
  /** The number of messages after the read mark. */
  unread: number;
  /** The number of unread messages that mention the user. */
  mentions: number;
  /** The seqs of the other unread messages that are replies in the user's threads. */
  replies?: number[] | undefined;
  /** The number of unread messages that are replies in any thread. */
  inThreads?: number | undefined;
  /** The seq from which the user has marked the room as unread. */
  marked?: number | undefined;
  notify: RoomNotifyJson;
  /** The time of the last message that this browser saw, in milliseconds. 0 if unknown. */
  active: number;
}

export interface SentFile {
  name: string;
  type: string;
  size: number;
  /** The URL of the upload. */
  upload: string;
}

/** A change that is not committed yet, as stored in IndexedDB. */
export interface Unsent {
  /** Increases in the order in which changes were made. */
  order?: number;
  /** The request id. */
  id: string;
  person: string;
  room: string;
  /** Such as `MessageService/SendMessage`. */
  method: string;
  body: { text?: string; targetSeq?: string; threadSeq?: string } & Record<string, unknown>;
  /** The attached files, to display until the message is committed, or to attach again. */
  files?: readonly SentFile[];
  written: number;
  /** Set if the change was permanently refused. */
  refused?: Fault;
  /** The committed seq, while pages have not received its event yet. */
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

/** Whether the room is a DM or a group DM. These are named after their members. */
export const isDm = ({ peer, peers }: Room): boolean => Boolean(peer || peers);

/** Whether the room is the user's notes, which is a group DM that never had other members. */
export const isNotes = ({ peers, abandoned }: Pick<Room, 'peers' | 'abandoned'>): boolean =>
  peers?.length === 0 && !abandoned;

/**
 * Whether another user added this user to the room, and they have never opened it. An owner is assumed to have created
 * the room.
 */
export const isNewTo = ({ read, role, peer, peers, closed, awaitsMessage, joinedByImport }: Room): boolean =>
  !read && !peer && !joinedByImport && !awaitsMessage && peers?.length !== 0 && !closed && role !== 'ROLE_OWNER';

/** Whether the room is left out of the sidebar: it awaits its first message, and the user has not opened it. */
export const isUnlisted = ({ awaitsMessage, read, unread }: Room): boolean =>
  Boolean(awaitsMessage) && !read && !unread;

/** Branches take no invitations, because a branch has the members of its origin. */
export const mayInvite = ({ closed, origin, asOf, role }: Room): boolean =>
  !closed && !origin && !asOf && role !== 'ROLE_GUEST';

/** The router's office, in clusters where rooms have home offices. */
export interface Office {
  site: string;
  /** Set only while the office is isolated. */
  alone?: OfficeAloneJson | undefined;
}

export interface RoomUpdate {
  room: string;
  event?: EventJson;
  gap?: GapJson;
  /** The event is not live, but is delivered to catch up. */
  wasMissed?: boolean;
}

/** An update to the state that all pages share. Absent fields are unchanged. */
export interface Update {
  link?: LinkState;
  /** The reason why the user must sign in again. */
  fault?: Fault | undefined;
  me?: string;
  /** The origins at which the company's other routers serve this page. */
  routers?: string[];
  office?: Office | undefined;
  /** The cluster's feature level; 0 if the router does not report it. */
  level?: number;
  rooms?: Room[];
  /** Whether the room list is complete. */
  listed?: boolean;
  gone?: string[];
  unsent?: Unsent[];
  provisional?: ProvisionalMark[];
  /** The request ids that the outbox has accepted from pages. */
  taken?: string[];
  presence?: [string, Presence][];
  /** The users whose profiles must be reloaded. An empty id stands for all users. */
  stalePeople?: string[];
  typing?: { room: string; person: string }[];
  /** Events of watched rooms, in order. May contain duplicates. */
  events?: RoomUpdate[];
  /** Watched rooms that missed too many events. Their history must be reloaded. */
  reset?: string[];
  /** Messages for which this page, and no other, should show a notification. */
  notify?: EventJson[];
  /** A sync has ended. The lists that have never been reported as changed are empty. */
  synced?: true;
  savedChanged?: true;
  /** The account's settings must be reloaded, because another device changed them. */
  settingsChanged?: true;
  scheduledChanged?: true;
  draftsChanged?: true;
  /** The pending read confirmations must be reloaded. */
  unacknowledgedChanged?: true;
  /** The followed threads and their read marks must be reloaded. */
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
  /** Reports whether the page is visible, which room has the focus, and whether the user has stopped using the page. */
  | { do: 'look'; visible: boolean; sees: string; idle: boolean }
  /** A heartbeat from the page, to which the worker replies. */
  | { do: 'alive' }
  | { do: 'refresh' }
  | { do: 'sign-out' }
  | { do: 'leave' };

export type ToPage = { news: Update } | { answer: number; body?: object; fault?: Fault } | { alive: true };

export function merge(into: Update, update: Update): void {
  const { rooms, gone, taken, presence, typing, events, reset, notify, stalePeople, ...latest } = update;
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
  if (stalePeople) into.stalePeople = [...(into.stalePeople ?? []), ...stalePeople];
  if (taken) into.taken = [...(into.taken ?? []), ...taken];
  if (presence) into.presence = [...(into.presence ?? []), ...presence];
  if (typing) into.typing = [...(into.typing ?? []), ...typing];
  if (events) into.events = [...(into.events ?? []), ...events];
  if (reset) into.reset = [...(into.reset ?? []), ...reset];
  if (notify) into.notify = [...(into.notify ?? []), ...notify];
}
