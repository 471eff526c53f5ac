// A room or thread that is open in this page. It loads history in both directions, and receives live events once it has
// reached the newest message.
import { effect, type ReadonlySignal, signal } from '@preact/signals';
import { firstNewIndex } from '../../model/new-line.ts';
import { sentence } from '../../model/text.ts';
import { type Entry, indexIn, Timeline } from '../../model/timeline.ts';
import { type Fault, isHistoryUnavailable, Refused } from '../../session/fault.ts';
import type { EventJson, RoomUpdate } from '../../shared/messages.ts';
import { readHistory, saveHistory } from '../../shared/store.ts';
import { checkForNewRelease, isChunkLoadError } from '../release.ts';
import { navigate, queryParams, route } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { call, erased, me, roomOf, unwatch, type Watcher, watch } from '../session.ts';
import type { Anchor } from '../ui/anchored.ts';
import { markMentionRead, markReadUpTo, markRepliesRead, markUnread, unreadAfter } from '../unread.ts';
import { t, translateReason } from '../words.ts';
import { canSeeMessages } from './in-view.ts';
import { PAGE, readAround, readOlder, readPage } from './pages.ts';

/** How far back a thread's first unread reply is sought. */
const MAX_UNREAD_REPLIES = 1000;

/** This many rows are cached for offline use, and shown if no response arrives within `CACHE_FALLBACK_MS`. */
const CACHED_ROWS = 60;
const CACHE_FALLBACK_MS = 600;
/** Changed rows are cached after this delay, because a write that starts while the page unloads may be lost. */
const CACHE_DELAY_MS = 1000;

export type LoadState = 'loading' | 'kept' | 'ready' | { refused: string };

export class OpenRoom implements Watcher {
  private timeline = new Timeline('', 0);
  private readonly shown = signal<readonly Entry[]>([]);
  private readonly loading = signal<LoadState>('loading');
  private readonly reached = signal(false);
  private reading: Promise<void> | undefined;
  private cacheTimer: ReturnType<typeof setTimeout> | undefined;
  private generation = 0;
  /** The generation of the shown history. While another loads, extending it could mark that one as complete. */
  private loaded = 0;
  private marked = 0;
  /** The "unread from here" mark on entering the room. A mark that is set during the visit is not cleared. */
  private markOnEntry = 0;
  /** The room's single read mark skips over replies. Replies after this seq stay new until their thread is viewed. */
  private repliesAbove = 0;
  private readonly seenInThreads = new Map<number, number>();
  /** The unseen replies, by the seq of their thread's root. */
  readonly newReplies = signal<ReadonlyMap<number, readonly Entry[]>>(new Map());
  /** The reply that a link points to, until the thread panel has scrolled to it. */
  readonly targetReply = signal(0);
  private readonly stopErasureEffect: () => void;
  private readonly stopRoomEffect: () => void;
  /** Messages after this seq are shown as new during this visit. Undefined if there were none. */
  readonly newAbove = signal<number | undefined>(undefined);
  /** Messages have arrived unseen, so later ones must not scroll the divider out of view. */
  holdsDivider = false;
  /** The message that is shown as marked unread during this visit, even after the mark is cleared. */
  markedSeq = 0;
  /** The scroll position when the user left the room. */
  savedAnchor: Anchor | undefined;
  /** The seq of the message that a link points to. */
  targetSeq = 0;
  /** A link skipped unread messages, and the user has not moved to the newest message since. */
  private skippedUnread = false;
  /** Incremented each time the history is reloaded. */
  readonly reloads = signal(0);
  /** Set while archived history is unavailable. It repeats the read that failed. */
  readonly retryArchive = signal<(() => unknown) | undefined>(undefined);

  constructor(
    readonly id: string,
    /** The seq of the thread's root message, or 0 for the entire room. */
    readonly root = 0,
  ) {
    // Handle erasures separately, because a timeline far from the newest message receives no live events.
    this.stopErasureEffect = effect(() => {
      const erasures = erased.value.filter(({ room }) => room === id);
      for (const event of erasures) this.timeline.applyErasure(event);
      if (!erasures.length) return;
      this.showRows();
      this.timeline
        .pruneReactions(afterSeq => call('MessageService/ListHistory', { room: id, afterSeq, pageSize: PAGE }))
        .then(() => this.showRows())
        .catch(() => undefined);
    });
    let wasUnreachable = false;
    this.stopRoomEffect = effect(() => {
      this.countReplies();
      const isUnreachable = Boolean(roomOf(id).value?.asOf);
      // History that was loaded while the room was unreachable is outdated.
      if (wasUnreachable && !isUnreachable) queueMicrotask(() => this.reset());
      wasUnreachable = isUnreachable;
    });
    void this.open();
  }

  /** The key of this room's or thread's draft. */
  get writingPlace(): string {
    return this.root ? `${this.id}/${this.root}` : this.id;
  }

  get rows(): ReadonlySignal<readonly Entry[]> {
    return this.shown;
  }
  get state(): ReadonlySignal<LoadState> {
    return this.loading;
  }
  /** Whether the newest message is loaded, so that later messages arrive live. */
  get hasNewest(): ReadonlySignal<boolean> {
    return this.reached;
  }
  get lastSeq(): number {
    return this.timeline.to;
  }
  get hasOldest(): boolean {
    return this.timeline.hasReachedStart;
  }
  get hasRequestEvents(): boolean {
    return this.timeline.hasRequestEvents;
  }

  find(seq: number): Entry | undefined {
    return this.timeline.find(seq);
  }

  /** Returns the loaded messages in the same thread as this event, or in the room if it is not a reply. */
  siblingsOf({ threadSeq }: EventJson): EventJson[] {
    // Subscribe the calling component to changes of the rows.
    this.shown.value;
    return this.timeline.rows.flatMap(({ event, redacted }) =>
      !redacted && event.threadSeq === threadSeq ? event : [],
    );
  }

  reactorsOf(seq: number, reaction: string): string[] {
    return this.timeline.reactorsOf(seq, reaction);
  }

  lastOwnMessage(): Entry | undefined {
    return this.shown.peek().findLast(({ event, redacted }) => {
      return event.kind === 'message' && event.sender === me.peek() && !redacted;
    });
  }

  indexOf(seq: number): number {
    return indexIn(this.shown.peek(), seq);
  }

  /** Jumps to a linked message. For a reply, or with an empty `?thread` in the URL, also opens the thread. */
  async show(seq: number): Promise<void> {
    this.targetSeq = seq;
    this.skippedUnread = true;
    await this.open(seq);
    // Cache now, because a page that a notification opened may be killed without warning.
    this.saveToCache();
    // If this fails, the mention just stays unread.
    if (hasLevel3.peek() && roomOf(this.id).peek()?.mentions && this.find(seq))
      markMentionRead(this.id, seq).catch(() => undefined);
    const root = queryParams().get('thread') === '' ? seq : Number(this.find(seq)?.event.threadSeq);
    // The user may have moved on while the history loaded.
    if (this.root || !root || this.targetSeq !== seq || Number(route()[2]) !== seq) return;
    navigate(`/rooms/${this.id}/${seq}?thread=${root}`, true);
    if (seq !== root) this.targetReply.value = seq;
  }

  /** Reloads the history around a message, or around the read position. */
  async open(at?: number, readUpTo = this.root ? undefined : unreadAfter(this.id)): Promise<void> {
    const generation = ++this.generation;
    const room = roomOf(this.id).peek();
    const head = room?.head ?? 0;
    const start = at ?? readUpTo ?? head;
    this.newAbove.value = readUpTo;
    unwatch(this.id, this);
    this.reached.value = false;
    this.savedAnchor = at === undefined ? undefined : at >= head ? 'end' : { key: at, at: 'top' };
    if (this.loading.peek() === 'loading' && !this.root)
      setTimeout(() => void this.showCached(generation), CACHE_FALLBACK_MS);
    try {
      const [shown, older, newer] = await readAround(this, start, head);
      if (generation !== this.generation) return;
      this.skippedUnread ||= shown !== start;
      this.retryArchive.value = shown === start ? undefined : () => this.open(at, readUpTo);
      if (room && !at && !room.marked && start <= room.read && newer?.events?.some(({ imported }) => imported)) {
        const { seqBeforeUnread } = await import('../../model/first-unread.ts');
        const seq = await seqBeforeUnread({
          me: me.peek(),
          room,
          following: newer,
          read: part => readPage(this, part),
        });
        if (generation !== this.generation) return;
        if (seq > start) return this.open(undefined, seq);
      }
      // The local office's copy of an unreachable room may lack the latest entries that this page has seen.
      const end = older.asOf && !this.root ? Math.min(shown, Number(older.headSeq)) : shown;
      this.timeline = new Timeline(me.peek(), end, this.root);
      this.timeline.addPage(older);
      if (newer) this.timeline.addPage(newer);
      if (this.root) await this.findUnreadReplies();
      if (generation !== this.generation) return;
      this.loaded = generation;
      this.loading.value = 'ready';
      this.reloads.value++;
      this.draw();
      if (!newer || this.timeline.to >= Number(newer.headSeq ?? 0)) this.reachNewest();
    } catch (error) {
      if (generation === this.generation) this.loading.value = { refused: messageOf(error) };
    }
  }

  /** Loads a thread back to its first unread reply, and places the divider there. */
  private async findUnreadReplies(): Promise<void> {
    const { timeline } = this;
    if (!this.hasOldest && this.firstUnreadReply() === timeline.rows[0]?.seq)
      timeline.addPage(await readPage(this, { beforeSeq: String(timeline.from), pageSize: MAX_UNREAD_REPLIES }));
    const first = this.firstUnreadReply();
    if (timeline === this.timeline) this.newAbove.value = first && first - 1;
  }

  private firstUnreadReply(): number | undefined {
    const room = open.get(this.id);
    const unseen = this.timeline.unseen(this.root, room?.seenInThreads ?? new Map());
    return unseen.find(({ seq }) => room?.isNewReply(seq))?.seq;
  }

  /** Shows the cached history until a router responds. */
  private async showCached(generation: number): Promise<void> {
    const page = await readHistory(this.id).catch(() => undefined);
    if (!page || generation !== this.generation || this.loading.peek() !== 'loading') return;
    this.timeline = new Timeline(me.peek(), Number(page.toSeq));
    this.timeline.addPage(page);
    this.showRows();
    this.loading.value = 'kept';
  }

  /** Caches the newest rows for offline use, unless the user has signed out. */
  saveToCache(): void {
    clearTimeout(this.cacheTimer);
    this.cacheTimer = undefined;
    if (me.peek() && this.reached.peek() && !this.root)
      void saveHistory(this.id, this.timeline.newest(CACHED_ROWS)).catch(() => undefined);
  }

  older(): Promise<void> | undefined {
    if (this.hasOldest || this.loaded !== this.generation) return undefined;
    return this.more(async () => {
      const page = await readOlder(this, this.timeline);
      return () => this.timeline.addPage(page);
    });
  }

  newer(): Promise<void> | undefined {
    if (this.reached.peek() || this.loaded !== this.generation) return undefined;
    return this.more(async () => {
      const page = await readPage(this, { afterSeq: String(this.timeline.to), pageSize: PAGE });
      return () => {
        const { to } = this.timeline;
        // Entries were lost in a failover or restore. The loss may extend back into the rows already shown, so reload
        // them.
        if (page.gaps?.some(gap => gap.reason === 'GAP_REASON_LOST' && Number(gap.fromSeq) <= to + 1))
          return void this.open(to);
        this.timeline.addPage(page);
        if (this.timeline.to >= Number(page.headSeq ?? 0)) this.reachNewest();
      };
    });
  }

  private more(read: () => Promise<() => void>): Promise<void> {
    const generation = this.generation;
    this.reading ??= read()
      .then(add => {
        if (generation !== this.generation) return;
        add();
        this.draw();
        if (this.timeline.from <= (this.targetSeq || Infinity)) this.retryArchive.value = undefined;
      })
      .catch((error: unknown) => {
        // Otherwise the user was signed out or removed from the room, which the page reports elsewhere.
        if (generation === this.generation && isHistoryUnavailable(error))
          this.retryArchive.value ??= () => this.more(read);
      })
      .finally(() => {
        this.reading = undefined;
      });
    return this.reading;
  }

  private reachNewest(): void {
    this.reached.value = true;
    watch(this.id, this.timeline.to, this);
  }

  onEvents(items: RoomUpdate[]): void {
    const last = this.shown.peek().at(-1)?.seq ?? 0;
    for (const { event, gap } of items) {
      // After a failover or restore, rows that are already shown may have been lost.
      if (event?.kind === 'room_restored' && Number(event.seq) > this.timeline.to) return this.reset();
      if (event) this.timeline.addEvent(event);
      else if (gap) this.timeline.addGap(gap);
    }
    this.draw();
    const isWatched = canSeeMessages(this.root) && !items.some(({ wasMissed }) => wasMissed);
    if (isWatched || !firstNewIndex(this.shown.peek(), last, me.peek())) return;
    this.holdsDivider = true;
    const seen = Math.min(last, this.root ? (this.firstUnreadReply() ?? Infinity) - 1 : this.readMark);
    // A divider stays in place while messages below it are unread.
    if (seen === last || this.newAbove.peek() === undefined) this.newAbove.value = seen;
  }

  reset(): void {
    void this.open();
  }

  private showRows(): void {
    this.shown.value = this.timeline.visibleRows();
    this.countReplies();
  }

  private isNewReply(seq: number): boolean {
    return seq > this.repliesAbove || Boolean(roomOf(this.id).peek()?.replies?.includes(seq));
  }

  private countReplies(): void {
    const inInbox = roomOf(this.id).peek()?.replies ?? [];
    const replies = this.timeline
      .unseen(Math.min(this.repliesAbove, ...inInbox.map(seq => seq - 1)), this.seenInThreads)
      .filter(({ seq, event }) => event.threadSeq && this.isNewReply(seq));
    if (!replies.length && !this.newReplies.peek().size) return;
    this.newReplies.value = Map.groupBy(replies, ({ event }) => Number(event.threadSeq));
  }

  private draw(): void {
    this.showRows();
    this.cacheTimer ??= setTimeout(() => this.saveToCache(), CACHE_DELAY_MS);
    const first = this.find(this.root)?.event.sender;
    if (first) threadAuthors.set(this.writingPlace, first);
    // A thread's messages already arrive with their latest text.
    if (!this.root)
      for (const seq of this.timeline.missingEdits()) this.readEdit(seq).catch(() => this.edits.delete(seq));
  }

  private readonly edits = new Set<number>();
  private async readEdit(seq: number): Promise<void> {
    if (this.edits.has(seq)) return;
    this.edits.add(seq);
    const { events = [] } = await readPage(this, { afterSeq: String(seq - 1), pageSize: 1 });
    for (const event of events) this.timeline.applyEdit(event);
    this.showRows();
  }

  /** Called on moving to the newest message. Skipped messages then count as read. */
  toNewest(): void {
    this.holdsDivider = false;
    this.skippedUnread = false;
    this.targetSeq = 0;
  }

  /** Marks the visible rows and all earlier rows as read, unless a link skipped unread messages. */
  markSeen(first: number, last: number): void {
    const rows = this.shown.peek();
    const [from, to] = [rows[first], rows[Math.min(last, rows.length - 1)]];
    if (!from || !to) return;
    // The cached history may start far after the read mark.
    if (this.loading.peek() !== 'ready' && this.timeline.from > this.readMark + 1) return;
    if (this.skippedUnread && ((this.root ? this.firstUnreadReply() : this.firstUnread()) ?? to.seq) < from.seq) return;
    this.skippedUnread = false;
    if (to === rows.at(-1)) this.holdsDivider = false;
    if (this.root) return open.get(this.id)?.markThreadSeen(this.root, to.seq);
    if (this.markOnEntry && this.markOnEntry <= to.seq) {
      this.markOnEntry = 0;
      markUnread(this.id, 0);
    }
    this.markRead(to === rows.at(-1) && this.reached.peek() ? this.timeline.to : to.seq);
  }

  /**
   * Marks a thread as seen up to a reply, and advances the room's read mark to just before the first unread message.
   */
  markThreadSeen(root: number, seq: number): void {
    if (seq <= (this.seenInThreads.get(root) ?? 0)) return;
    this.seenInThreads.set(root, seq);
    if (seq > root) markRepliesRead(this.id, seq, root);
    this.countReplies();
    if (this.loading.peek() === 'ready') this.markRead(this.firstUnread() - 1);
  }

  markUnread(seq: number): void {
    this.markOnEntry = 0;
    this.markedSeq = seq;
    markUnread(this.id, seq);
    this.newAbove.value = seq - 1;
  }

  private get readMark(): number {
    return Math.max(this.marked, roomOf(this.id).peek()?.read ?? 0);
  }

  private markRead(upTo: number): void {
    if (upTo <= this.readMark) return;
    this.marked = upTo;
    markReadUpTo(this.id, upTo);
  }

  /** Returns the first seq that may be an unseen message. */
  private firstUnread(): number {
    const { timeline, readMark } = this;
    if (timeline.from > readMark + 1) return readMark + 1;
    return timeline.unseen(readMark, this.seenInThreads)[0]?.seq ?? timeline.to + 1;
  }

  /** Called when the user enters the room. If there are unread messages, the list starts at the read position. */
  onEnter(): void {
    this.markOnEntry = roomOf(this.id).peek()?.marked ?? 0;
    this.markedSeq = this.markOnEntry;
    // The read mark was moved elsewhere, such as on another device.
    if (this.readMark > this.marked) this.repliesAbove = this.readMark;
    this.countReplies();
    const read = unreadAfter(this.id);
    this.newAbove.value = read;
    this.holdsDivider = false;
    if (read === undefined) return;
    this.savedAnchor = undefined;
    // If a link loaded another range last time, continuing from there would mark everything in between as read.
    const isElsewhere = this.timeline.from > read + 1 || this.timeline.to < read;
    if (this.loading.peek() !== 'ready' || !isElsewhere) return;
    this.loading.value = 'loading';
    void this.open();
  }

  /** Called when the user leaves the room. The current messages are no longer shown as new on the next visit. */
  onLeave(): void {
    this.newAbove.value = undefined;
    this.targetSeq = 0;
    this.skippedUnread = false;
    this.saveToCache();
  }

  close(): void {
    this.generation++;
    clearTimeout(this.cacheTimer);
    this.stopErasureEffect();
    this.stopRoomEffect();
    unwatch(this.id, this);
  }
}

/** Returns the user-facing text of a refusal. */
export function textOf({ reason, message, note = '' }: Fault): string {
  const translated = translateReason(reason);
  return translated ? `${translated} ${note}`.trim() : sentence(message);
}

export function messageOf(error: unknown): string {
  if (error instanceof Refused) return textOf(error.fault);
  if (isChunkLoadError(error)) {
    void checkForNewRelease();
    return `${t('part-missing')}. ${t('part-missing-text')}`;
  }
  console.error(error);
  return String(error);
}

/** Returns a room if its messages are loaded. */
export const openedRoom = (id = ''): OpenRoom | undefined => open.get(id);

/** The authors of the root messages of threads that have been opened, by thread key. */
export const threadAuthors = new Map<string, string>();

/** The number of recently opened rooms that stay loaded. */
const MAX_OPEN_ROOMS = 6;
const open = new Map<string, OpenRoom>();

export function openRoom(id: string): OpenRoom {
  const known = open.get(id) ?? new OpenRoom(id);
  known.onEnter();
  open.delete(id);
  open.set(id, known);
  const oldest = open.keys().next().value as string;
  if (open.size > MAX_OPEN_ROOMS) {
    open.get(oldest)?.close();
    open.delete(oldest);
  }
  return known;
}

addEventListener('visibilitychange', () => {
  if (document.hidden) for (const room of open.values()) room.saveToCache();
});
