// The user's rooms with their head seqs, read marks and unread counts, kept current by following each room.

import type {
  ListHistoryResponseJson,
  ListUnreadResponseJson,
  SyncedRoomJson,
  UnreadJson,
} from '../gen/hansard/v1/message_pb.ts';
import type { ListRoomsResponseJson, RoomJson } from '../gen/hansard/v1/room_pb.ts';
import type { ConnectRequestJson, ConnectResponseJson } from '../gen/hansard/v1/session_pb.ts';
import { originalTime } from '../model/imported.ts';
import type { EventJson, GapJson, Room } from '../shared/messages.ts';
import type { Calls } from './calls.ts';
import { PERMISSION_DENIED, Refused } from './fault.ts';
import { type Missed, missedMessages } from './missed.ts';

/** If a page is more than this many events behind, it reloads the history instead of receiving them all. */
const MAX_MISSED = 500;
const PAGE = 1000;
/** A room's imported events within this time cause one reload. So do the joins of a large room. */
const BULK_RELOAD_MS = 1000;
/** A room with more members is followed without its joins, which would otherwise cost the square of its size. */
const LARGE_ROOM_MEMBERS = 500;
/** A conversation with at most this many entries may have just been opened, by a user or a bot that wrote at once. */
const NEW_CONVERSATION_ENTRIES = 20;
/** The most cached room versions that fit into one SyncRooms request. The server returns any other rooms in full. */
const MAX_KNOWN = 800;
/** Event kinds that affect only messages. Any other kind may change the room itself. */
const MESSAGE_KINDS = new Set([
  'message',
  'edit',
  'redaction',
  'reaction',
  'reaction_ended',
  'pinned',
  'unpinned',
  'file_judged',
  'file_released',
  'expired',
  'acknowledgement_asked',
  'acknowledged',
  'acknowledgement_reminded',
  'call_joined',
  'link_preview',
  'link_preview_removed',
]);

interface TrackedRoom {
  room: Room;
  /** The last seq that was delivered. The follow resumes from here. */
  cursor: number;
  followed: boolean;
  /** The membership has ended, so the counts and the read mark do not apply to a later one. */
  hasLeft?: boolean;
  reloadTimer?: ReturnType<typeof setTimeout> | undefined;
}

export interface RoomsEvents {
  changed(room: Room): void;
  /** A room is new to the list, and may bring requests for read confirmation. */
  added?(): void;
  gone(room: string): void;
  /** Called in seq order. Duplicates are possible after a page starts watching from an earlier seq. */
  received(room: string, item: { event?: EventJson; gap?: GapJson }): void;
  /** A message arrived before its room was followed: in a new conversation, or during a reconnect. */
  overtaken?(message: EventJson): void;
  /** Pages must reload the room's history. */
  reset(room: string): void;
  /** Events up to `seq` will not be delivered. Pages get them from the history instead. */
  settled(room: string, seq: number): void;
  /** Content was permanently removed. Without `seqs`, events were skipped, so any content may have been removed. */
  erased(room: string, seqs?: readonly string[]): void;
}

const countsOf = (count: UnreadJson = {}): Pick<Room, 'unread' | 'mentions' | 'replies' | 'inThreads'> => ({
  unread: Number(count.messages ?? 0),
  mentions: Number(count.mentions ?? 0),
  replies: (count.replySeqs ?? []).map(Number),
  inThreads: Number(count.threadMessages ?? 0),
});

export class Rooms {
  private readonly known = new Map<string, TrackedRoom>();
  private readonly recounts = new Map<string, ReturnType<typeof setTimeout>>();
  private reading: Promise<void> | undefined;
  private mustRepeat = false;
  /** What the first sync finds was sent before the client started, and does not notify. */
  private hasSynced = false;
  /** Reads are numbered, so that a slow response cannot overwrite that of a later read. */
  private reads = 0;
  private readonly appliedRead = new Map<string, number>();
  /** The server supports SyncRooms, and pushes changes. */
  canSync = false;
  /** The server accepts `skipJoins`. */
  canSkipJoins = false;
  /** Pushes do not keep the list current: the server is too old, something failed, or a room is unreachable. */
  isStale = false;
  /** The `listVersions` of all rooms at the last sync. Absent if that sync was incomplete, or is still running. */
  listVersions: (string[] | undefined)[] | undefined;
  me = '';

  constructor(
    private readonly calls: Calls,
    private readonly send: (frame: ConnectRequestJson) => boolean,
    private readonly isWatched: (room: string) => boolean,
    private readonly on: RoomsEvents,
  ) {}

  list(): Room[] {
    return [...this.known.values()].map(known => known.room);
  }

  get(room: string): Room | undefined {
    return this.known.get(room)?.room;
  }

  cursor(room: string): number {
    return this.known.get(room)?.cursor ?? 0;
  }

  clear(): void {
    this.known.clear();
    this.appliedRead.clear();
    this.hasSynced = false;
    this.reading = undefined;
  }

  /** Restores the cached rooms, for use until a session is established. */
  restore(rooms: Room[]): void {
    for (const room of rooms) this.known.set(room.id, { room, cursor: room.head, followed: false });
  }

  /** Marks all rooms as not followed after the session has ended. */
  pause(): void {
    for (const known of this.known.values()) known.followed = false;
  }

  /**
   * Updates the rooms and counts, and follows all rooms. With `repeat`, a refresh that is in progress runs once more.
   */
  refresh(repeat = true): Promise<void> {
    this.mustRepeat ||= repeat;
    this.reading ??= this.readUntilCurrent();
    return this.reading;
  }

  private async readUntilCurrent(): Promise<void> {
    try {
      do {
        this.mustRepeat = false;
        this.listVersions = undefined;
        this.isStale = !this.canSync;
        await this.read(
          this.list()
            .filter(room => this.canSync && room.version && !room.asOf)
            .slice(0, MAX_KNOWN),
        );
      } while (this.mustRepeat);
    } catch (error) {
      this.isStale = true;
      throw error;
    } finally {
      this.reading = undefined;
    }
  }

  private async read(cached: Room[]): Promise<void> {
    const read = ++this.reads;
    const known = cached.map(room => [room.id, room.head, room.read, room.version].join('.'));
    const [changed, isIncomplete] = await (this.canSync
      ? this.pages<SyncedRoomJson>('MessageService/SyncRooms', 'rooms', { known })
      : this.listAll());
    // Read everything again, because an omitted unreachable room would be mistaken for an unchanged room.
    if (isIncomplete && known.length) return this.read([]);
    this.isStale ||= isIncomplete;
    const listed = new Set(cached.map(room => room.id));
    const lists = new Map(cached.map(room => [room.id, room.lists]));
    const missed: Missed[] = [];
    for (const { id = '', room, unread, version, listVersions } of changed) {
      const after = this.get(id)?.head ?? 0;
      lists.set(id, listVersions);
      listed[room ? 'add' : 'delete'](id);
      if (room && this.accept(id, read)) missed.push([this.upsert(room, unread, version, listVersions), after]);
      else if (room) this.recount(id);
    }
    if (this.hasSynced) this.reportMissed(missed).catch(() => undefined);
    this.hasSynced = true;
    if (!this.isStale) this.listVersions = [...lists.values()];
    for (const [id, entry] of this.known) {
      if (listed.has(id)) {
        if (!entry.followed && !entry.room.asOf) this.follow(entry, entry.room.head);
      } else if (this.accept(id, read)) {
        if (!isIncomplete) this.remove(id);
        else if (!entry.room.asOf) this.change(entry, { asOf: -1 });
      }
    }
  }

  private async reportMissed(missed: Missed[]): Promise<void> {
    for (const message of await missedMessages(this.calls, missed)) this.on.overtaken?.(message);
  }

  /** Whether no later read of the room has been applied. If so, this one counts as applied. */
  private accept(id: string, read: number): boolean {
    if (read < (this.appliedRead.get(id) ?? 0)) return false;
    this.appliedRead.set(id, read);
    return true;
  }

  /** The substitute for SyncRooms below feature level 4. */
  private async listAll(): Promise<[SyncedRoomJson[], boolean]> {
    const [[rooms, isIncomplete], [unread]] = await Promise.all([
      this.pages<RoomJson>('RoomService/ListRooms', 'rooms'),
      this.pages<UnreadJson>('MessageService/ListUnread', 'unread'),
    ]);
    const counts = new Map(unread.map(count => [count.room, count]));
    return [rooms.map(room => ({ id: room.id, room, unread: counts.get(room.id) }) as SyncedRoomJson), isIncomplete];
  }

  /** Fetches all pages. Returns the items, and whether unreachable rooms were omitted. */
  private async pages<Item>(method: string, field: string, request?: object): Promise<[Item[], boolean]> {
    const all: Item[] = [];
    let isIncomplete = false;
    let pageToken = '';
    do {
      type Page = (ListRoomsResponseJson | ListUnreadResponseJson) & Record<string, Item[]>;
      const page: Page = await this.calls.call<Page>(method, { ...request, pageSize: PAGE, pageToken });
      all.push(...(page[field] ?? []));
      isIncomplete ||= page.incomplete ?? false;
      pageToken = page.nextPageToken ?? '';
    } while (pageToken);
    return [all, isIncomplete];
  }

  private upsert(json: RoomJson, count?: UnreadJson, version?: string, lists?: string[]): Room {
    const id = json.id as string;
    const before = this.known.get(id);
    const last = before?.hasLeft ? undefined : before?.room;
    // Use the counts only if they are current. Later events arrive through the follow, and a later read mark must be
    // kept.
    const isNew = Number(count?.headSeq) >= (last?.head ?? 0) && Number(count?.readSeq ?? 0) >= (last?.read ?? 0);
    const counted = isNew ? count : undefined;
    const head = counted ? Number(counted.headSeq) : (last?.head ?? Number(json.headSeq ?? 0));
    // Hidden entries, such as another member's drafts, also move the head. They change neither counts nor read marks.
    const hasNewMessage =
      Number(counted?.messages) > (last?.unread ?? 0) ||
      (last && head > last.head && Number(counted?.readSeq) > last.read);
    const room: Room = {
      id,
      name: json.name ?? '',
      topic: json.topic ?? '',
      visibility: json.visibility ?? 'VISIBILITY_PRIVATE',
      role: json.role ?? 'ROLE_UNSPECIFIED',
      peer: json.peer ?? '',
      peers: json.groupTalk ? (json.peers ?? []) : undefined,
      abandoned: json.abandoned,
      members: Number(json.members ?? 0),
      created: Date.parse(json.created ?? '') || 0,
      closed: Boolean(json.closed || json.archived),
      archived: json.archived,
      historyShared: json.historyShared,
      postingRestricted: json.postingRestricted,
      awaitsMessage: json.awaitsMessage,
      joinedByImport: json.joinedByImport,
      outside: json.outside ?? false,
      home: json.home ?? '',
      confined: json.confined?.length ? json.confined : undefined,
      origin: json.origin ?? '',
      // Each response computes a slightly different time, so keep the first.
      asOf: json.asOf ? Math.max(0, last?.asOf ?? 0) || Date.parse(json.asOf) : 0,
      head,
      read: Math.max(Number(counted?.readSeq ?? 0), last?.read ?? 0),
      ...(counted || !last
        ? countsOf(counted)
        : { unread: last.unread, mentions: last.mentions, replies: last.replies, inThreads: last.inThreads }),
      marked: count ? Number(count.markedSeq ?? 0) : last?.marked,
      notify: json.notify ?? 'ROOM_NOTIFY_UNSPECIFIED',
      version: counted && version,
      lists,
      // The time of missed messages is unknown, so use the current time as an upper bound.
      active: hasNewMessage ? Date.now() : (last?.active ?? 0),
    };
    const known = before ?? { room, cursor: 0, followed: false };
    known.room = room;
    known.hasLeft = false;
    this.known.set(id, known);
    if (JSON.stringify(last) !== JSON.stringify(room)) this.on.changed(room);
    if (!last && (!version || Number(lists?.[2]))) this.on.added?.();
    // The follow starts at the head, so it misses messages sent since the invitation. Counts that were overtaken by an
    // event may also have carried other changes.
    if ((!last || (count && version)) && !counted) this.recount(id);
    if (room.asOf) this.isStale = true;
    // A follow that a network partition broke is restarted when the room is reachable again.
    if (room.asOf) known.followed = false;
    else if (!known.followed || last?.asOf) this.follow(known, head);
    return room;
  }

  /** Follows a room. Resumes from the cursor if a page is watching and not too far behind, otherwise from the head. */
  private follow(known: TrackedRoom, head: number): void {
    const { id } = known.room;
    const isWatched = this.isWatched(id);
    if (!isWatched || head - known.cursor > MAX_MISSED) {
      if (isWatched) this.on.reset(id);
      if (known.cursor && head > known.cursor) this.on.erased(id);
      known.cursor = head;
      this.on.settled(id, head);
    }
    known.followed = this.followFromCursor(known);
  }

  private followFromCursor({ room, cursor }: TrackedRoom): boolean {
    const skipJoins = this.canSkipJoins && room.members > LARGE_ROOM_MEMBERS;
    return this.send({ follow: { room: room.id, afterSeq: String(cursor), ...(skipJoins && { skipJoins }) } });
  }

  /** Called when a page has loaded the history up to `after`, and needs all later events. */
  watch(id: string, after: number): void {
    const known = this.known.get(id);
    if (!known || after >= known.cursor || known.room.asOf) return;
    known.cursor = after;
    known.followed = this.followFromCursor(known);
  }

  private remove(id: string): void {
    this.known.delete(id);
    this.on.gone(id);
  }

  onFrame(frame: ConnectResponseJson): void {
    const { state, room = '' } = frame.ownChange ?? {};
    const ended = frame.unfollowed ?? frame.refusal;
    if (frame.event) this.onEvent(frame.event);
    else if (frame.gap) this.onGap(frame.gap);
    else if (frame.readMark) void this.onReadMark(frame.readMark.room ?? '', Number(frame.readMark.seq));
    else if (state === 'OWN_STATE_ROOM' || state === 'OWN_STATE_ROOM_NOTIFY') void this.reload(room);
    else if (state === 'OWN_STATE_UNREAD_COUNTS' || state === 'OWN_STATE_UNREAD_MARK') this.recount(room);
    else if (ended?.status)
      this.followFailed(ended.room ?? '', !frame.refusal && ended.status.code === PERMISSION_DENIED);
  }

  private followFailed(id: string, hasLeft: boolean): void {
    const known = this.known.get(id);
    if (!known) return;
    known.followed = false;
    // A direct message that the policy has ended stays listed, but cannot be followed.
    if (known.room.role === 'ROLE_UNSPECIFIED') return;
    known.hasLeft = hasLeft;
    if (hasLeft) void this.reload(id);
    else this.isStale = true;
  }

  private onEvent(event: EventJson): void {
    const known = this.known.get(event.room ?? '');
    const seq = Number(event.seq);
    if (!known || !this.isNext(known, seq)) return;
    known.cursor = seq;
    this.on.received(known.room.id, { event });
    if (event.goneSeqs?.length) this.on.erased(known.room.id, event.goneSeqs);
    // The cached history may contain lost messages.
    if (event.kind === 'room_restored') this.on.erased(known.room.id);
    if (seq <= known.room.head) return;
    const isMessage = event.kind === 'message';
    const counts = isMessage && !event.imported && event.sender !== this.me && seq > known.room.read;
    const mentionsMe = event.mentionAll || event.mentions?.includes(this.me);
    const isMentioned = counts && mentionsMe;
    const isReply = counts && Number(event.threadSeq) > 0 && !event.alsoInRoom;
    this.change(known, {
      head: seq,
      awaitsMessage: isMessage ? undefined : known.room.awaitsMessage,
      inThreads: (known.room.inThreads ?? 0) + (isReply ? 1 : 0),
      unread: known.room.unread + (counts ? 1 : 0),
      mentions: known.room.mentions + (isMentioned ? 1 : 0),
      active: Math.max(known.room.active, isMessage ? Date.parse(originalTime(event)) || 0 : 0),
    });
    // Imported history changes no count, and its joins come in hundreds.
    if (event.imported) return MESSAGE_KINDS.has(event.kind ?? '') ? undefined : this.reloadSoon(known);
    if (known.room.members > LARGE_ROOM_MEMBERS && (event.kind === 'joined' || event.kind === 'invited'))
      return this.reloadSoon(known);
    // Only the server knows the members of a group or thread, and whether a deleted message was counted.
    const isUnclear =
      event.kind === 'redaction' || event.kind === 'edit' || event.mentionGroups?.length || event.goneSeqs?.length;
    const isDue = (isUnclear || event.threadSeq) && (known.room.unread || known.room.replies?.length);
    // All members would recount after the same event, so add jitter for about one request per millisecond.
    if (isDue || (event.kind === 'edit' && (mentionsMe || event.mentionGroups?.length)))
      this.recount(known.room.id, Math.random() * known.room.members);
    if (event.kind === 'invited' && event.person === this.me) known.hasLeft = true;
    if (!MESSAGE_KINDS.has(event.kind ?? '')) void this.reload(known.room.id);
  }

  private onGap(gap: GapJson): void {
    const known = this.known.get(gap.room ?? '');
    if (!known || !this.isNext(known, Number(gap.fromSeq))) return;
    known.cursor = Number(gap.toSeq);
    this.on.received(known.room.id, { gap });
    this.change(known, { head: Math.max(known.room.head, known.cursor) });
  }

  /** Whether `seq` is the next one. Duplicates are dropped. A skipped seq is a server bug, and restarts the follow. */
  private isNext(known: TrackedRoom, seq: number): boolean {
    if (seq === known.cursor + 1) return true;
    if (seq > known.cursor) {
      console.error(`room ${known.room.id}: ${seq} came after ${known.cursor}`);
      this.followFromCursor(known);
    }
    return false;
  }

  private change(known: TrackedRoom, change: Partial<Room>): void {
    known.room = { ...known.room, ...change };
    this.on.changed(known.room);
  }

  private reloadSoon(known: TrackedRoom): void {
    known.reloadTimer ??= setTimeout(() => {
      known.reloadTimer = undefined;
      if (this.known.has(known.room.id)) void this.reload(known.room.id);
    }, BULK_RELOAD_MS);
  }

  private async reload(id: string): Promise<void> {
    const read = ++this.reads;
    delete this.get(id)?.version;
    try {
      const { room } = await this.calls.call<{ room: RoomJson }>('RoomService/GetRoom', { room: id });
      if (!this.accept(id, read)) return;
      const isNew = !this.known.has(id);
      if ((room.peer || (room.role && room.role !== 'ROLE_UNSPECIFIED')) && !room.hidden) this.upsert(room);
      else return this.remove(id);
      if (isNew) this.reportOvertaken(room).catch(() => undefined);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.fault.reason !== 'ROOM_UNKNOWN') this.isStale = true;
      else if (this.accept(id, read)) this.remove(id);
    }
  }

  private async reportOvertaken({ id, peer, groupTalk, awaitsMessage, headSeq }: RoomJson): Promise<void> {
    if (!(peer || groupTalk) || awaitsMessage || Number(headSeq) > NEW_CONVERSATION_ENTRIES) return;
    const { events = [] } = await this.calls.call<ListHistoryResponseJson>('MessageService/ListHistory', { room: id });
    const last = events.findLast(({ kind, text, seq }) => kind === 'message' && text && Number(seq) <= Number(headSeq));
    if (last && !last.imported && Number(last.seq) > (this.get(id ?? '')?.read ?? Infinity)) this.on.overtaken?.(last);
  }

  private async onReadMark(id: string, seq: number): Promise<void> {
    if (!this.known.has(id)) await this.reload(id);
    // A mark at seq 1 only announces a new room. Servers do not store it, so their counts would all look older than it.
    if (seq > 1) this.readUpTo(id, seq);
  }

  /** Applies a read mark that moved on this or another device. */
  readUpTo(id: string, seq: number): void {
    const known = this.known.get(id);
    if (!known || seq <= known.room.read) return;
    const isAll = seq >= known.room.head;
    this.change(known, isAll ? { read: seq, ...countsOf(), replies: known.room.replies } : { read: seq });
    if (!isAll) this.recount(id);
  }

  /** Applies an unread mark that the user set or cleared in this browser. */
  markUnread(id: string, marked: number): void {
    const known = this.known.get(id);
    if (!known) return;
    this.change(known, { marked });
    // A recount in progress may still return the previous mark.
    this.recount(id);
  }

  /** Schedules a reload of a room's unread counts. */
  recount(id: string, delayMs = 0): void {
    // If the count never arrives, the next sync must return this room.
    delete this.get(id)?.version;
    if (this.recounts.has(id)) return;
    const count = async (): Promise<void> => {
      this.recounts.delete(id);
      const { unread } = await this.calls.call<ListUnreadResponseJson>('MessageService/ListUnread', { rooms: [id] });
      const known = this.known.get(id);
      const found = unread?.[0];
      const marked = Number(found?.markedSeq ?? 0);
      // These two fields do not depend on the read mark.
      if (known && found) this.change(known, { marked, replies: countsOf(found).replies });
      // Ignore counts that are older than the local read mark. Later messages are counted when their events arrive.
      if (!known || !found || known.room.asOf || Number(found.readSeq ?? 0) < known.room.read) return;
      if (Number(found.headSeq) === known.room.head) {
        this.change(known, { ...countsOf(found), read: Number(found.readSeq ?? 0) });
      } else if (known.followed) {
        this.recount(id);
      }
    };
    const failed = (): void => {
      this.isStale = true;
    };
    this.recounts.set(
      id,
      setTimeout(() => void count().catch(failed), 200 + delayMs),
    );
  }
}
