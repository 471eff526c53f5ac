// A room or a thread whose messages are in this page: reads its history at both ends, and hears what happens once it has reached the newest.
import { effect, type ReadonlySignal, signal } from '@preact/signals';
import type {
  ListHistoryRequestJson,
  ListHistoryResponseJson,
  ListThreadResponseJson,
} from '../../gen/hansard/v1/message_pb.ts';
import { sentence } from '../../model/text.ts';
import { type Entry, indexIn, Timeline } from '../../model/timeline.ts';
import { type Fault, Refused } from '../../session/fault.ts';
import type { EventJson, GapJson } from '../../shared/news.ts';
import { keepHistory, readHistory } from '../../shared/store.ts';
import { panel } from '../panel/open.ts';
import { isMissingPart, lookForRelease } from '../release.ts';
import { asked } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { call, erased, me, request, roomOf, unwatch, type Watcher, watch } from '../session.ts';
import type { Hold } from '../ui/anchored.ts';
import { markMentionRead, markRepliesRead, markUnread } from '../unread.ts';
import { ownWords, t } from '../words.ts';

const PAGE = 100;
/** What is read at once above and below the place where one stopped reading. */
const CONTEXT = 40;
/** How old a view may be in which one scrolls back, so that a node nearby can answer. */
const NEAR = '5s';

/** So many are kept for a time without a network, after such a while without an answer. */
const KEPT_ROWS = 60;
const PATIENCE_MS = 600;

export type Loading = 'loading' | 'kept' | 'ready' | { refused: string };

export class OpenRoom implements Watcher {
  private timeline = new Timeline('', 0);
  private readonly shown = signal<readonly Entry[]>([]);
  private readonly loading = signal<Loading>('loading');
  private readonly reached = signal(false);
  private reading: Promise<void> | undefined;
  private generation = 0;
  private marked = 0;
  /** The mark "unread from here" that the reader found on coming in. One that is set while they are here stays. */
  private markOnEntry = 0;
  /** A room has one read mark, which passes over replies. Those above this seq stay new until their thread is looked at. */
  private repliesAbove = 0;
  private readonly seenInThreads = new Map<number, number>();
  /** The replies that the reader has not seen, by the seq of their thread. */
  readonly newReplies = signal<ReadonlyMap<number, readonly Entry[]>>(new Map());
  /** The reply that somebody came for, until its thread has led to it. */
  readonly soughtReply = signal(0);
  private readonly heedErasures: () => void;
  private readonly heedRoom: () => void;
  /** Messages above this seq are new to the reader, who has the room open; absent if none was. */
  readonly newAbove = signal<number | undefined>(undefined);
  /** Where the list stood when one left the room. */
  place: Hold | undefined;
  /** The message that somebody came for, by a link. */
  sought = 0;
  /** The reader was led past messages that they have not seen, and has not gone on to the newest by themselves. */
  private isAside = false;
  /** Ascends when the history was read anew, at another place. */
  readonly readings = signal(0);

  constructor(
    readonly id: string,
    /** The message that began the thread; 0: the whole room. */
    readonly root = 0,
  ) {
    // It may show a part far above the newest, of which nothing else is told.
    this.heedErasures = effect(() => {
      const here = erased.value.filter(({ room }) => room === id);
      for (const event of here) this.timeline.forget(event);
      if (!here.length) return;
      this.showRows();
      this.timeline
        .pruneReactions(afterSeq => call('MessageService/ListHistory', { room: id, afterSeq, pageSize: PAGE }))
        .then(() => this.showRows())
        .catch(() => undefined);
    });
    let wasAway = false;
    this.heedRoom = effect(() => {
      this.countReplies();
      const isAway = Boolean(roomOf(id).value?.asOf);
      // What was read in the meantime is of an earlier time.
      if (wasAway && !isAway) queueMicrotask(() => this.reset());
      wasAway = isAway;
    });
    void this.open();
  }

  /** Where its draft stands. */
  get writingPlace(): string {
    return this.root ? `${this.id}/${this.root}` : this.id;
  }

  get rows(): ReadonlySignal<readonly Entry[]> {
    return this.shown;
  }
  get state(): ReadonlySignal<Loading> {
    return this.loading;
  }
  /** Whether the newest message is here, and later ones come by themselves. */
  get hasNewest(): ReadonlySignal<boolean> {
    return this.reached;
  }
  /** The newest seq that it knows of. */
  get heard(): number {
    return this.timeline.to;
  }
  get hasOldest(): boolean {
    return this.timeline.isWhole;
  }

  find(seq: number): Entry | undefined {
    return this.timeline.find(seq);
  }

  /** The messages at hand that stand with this one: in its thread, or else in the room. */
  beside({ threadSeq }: EventJson): EventJson[] {
    // Whoever shows them is drawn anew when they change.
    this.shown.value;
    return this.timeline.rows.flatMap(({ event, redacted }) =>
      !redacted && event.threadSeq === threadSeq ? event : [],
    );
  }

  who(seq: number, reaction: string): string[] {
    return this.timeline.whoReacted(seq, reaction);
  }

  /** The reader's own newest message, if it is at hand. */
  ownLast(): Entry | undefined {
    return this.shown.peek().findLast(({ event, redacted }) => {
      return event.kind === 'message' && event.sender === me.peek() && !redacted;
    });
  }

  indexOf(seq: number): number {
    return indexIn(this.shown.peek(), seq);
  }

  /** Leads to a message that somebody came for. A reply opens its thread, and so does `?thread` in the address. */
  async show(seq: number): Promise<void> {
    this.sought = seq;
    this.isAside = true;
    await this.open(seq);
    // A page that a notification has opened may be ended without another chance.
    this.keep();
    // If it fails the mention stays new, which loses nothing.
    if (hasLevel3.peek() && roomOf(this.id).peek()?.mentions && this.find(seq))
      markMentionRead(this.id, seq).catch(() => undefined);
    const root = asked().has('thread') ? seq : Number(this.find(seq)?.event.threadSeq);
    if (this.root || !root || this.sought !== seq) return;
    panel.value = { kind: 'thread', seq: root };
    if (seq !== root) this.soughtReply.value = seq;
  }

  /** The seq above which the room is new to the reader, or marked as unread by them. */
  private readUpTo(): number | undefined {
    const room = roomOf(this.id).peek();
    if (this.root || !room) return undefined;
    if (room.marked) return Math.min(room.marked - 1, room.unread ? room.read : room.head);
    return room.unread ? room.read : undefined;
  }

  /** Reads anew around a message, or where one stopped reading. */
  async open(at?: number): Promise<void> {
    const generation = ++this.generation;
    const head = roomOf(this.id).peek()?.head ?? 0;
    const start = at ?? this.readUpTo() ?? head;
    this.newAbove.value = this.readUpTo();
    unwatch(this.id, this);
    this.reached.value = false;
    this.place = at === undefined ? undefined : at >= head ? 'end' : { key: at, at: 'top' };
    if (this.loading.peek() === 'loading' && !this.root) setTimeout(() => void this.showKept(generation), PATIENCE_MS);
    try {
      const [older, newer] = await Promise.all([
        this.read({ beforeSeq: String(start + 1), pageSize: CONTEXT }),
        start < head ? this.read({ afterSeq: String(start), pageSize: PAGE }) : undefined,
      ]);
      if (generation !== this.generation) return;
      // The office's copy of a room that can't be reached may lack the last that was heard of it.
      const end = older.asOf && !this.root ? Math.min(start, Number(older.headSeq)) : start;
      this.timeline = new Timeline(me.peek(), end, this.root);
      this.timeline.addPage(older);
      if (newer) this.timeline.addPage(newer);
      this.loading.value = 'ready';
      this.readings.value++;
      this.draw();
      if (!newer || this.timeline.to >= Number(newer.headSeq ?? 0)) this.reachNewest();
    } catch (error) {
      if (generation === this.generation) this.loading.value = { refused: messageOf(error) };
    }
  }

  /** What was here last time, until a router answers. */
  private async showKept(generation: number): Promise<void> {
    const page = await readHistory(this.id).catch(() => undefined);
    if (!page || generation !== this.generation || this.loading.peek() !== 'loading') return;
    this.timeline = new Timeline(me.peek(), Number(page.toSeq));
    this.timeline.addPage(page);
    this.showRows();
    this.loading.value = 'kept';
  }

  /** For a time without a network. Who has signed out leaves nothing. */
  keep(): void {
    if (me.peek() && this.reached.peek() && !this.root)
      void keepHistory(this.id, this.timeline.newest(KEPT_ROWS)).catch(() => undefined);
  }

  older(): Promise<void> | undefined {
    if (this.hasOldest || this.loading.peek() !== 'ready') return undefined;
    return this.more(async () => {
      const part = { beforeSeq: String(this.timeline.from), pageSize: PAGE };
      const near = this.root ? undefined : await this.read({ ...part, maxStaleness: NEAR });
      // A view from before what was heard already could show what has been deleted since.
      const page = near && Number(near.headSeq) >= this.timeline.to ? near : await this.read(part);
      return () => this.timeline.addPage(page);
    });
  }

  newer(): Promise<void> | undefined {
    if (this.reached.peek() || this.loading.peek() !== 'ready') return undefined;
    return this.more(async () => {
      const page = await this.read({ afterSeq: String(this.timeline.to), pageSize: PAGE });
      return () => {
        const { to } = this.timeline;
        // The loss may extend back into the rows that are already shown.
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
      })
      // Signed out, or no member any more: the page says so elsewhere.
      .catch(() => undefined)
      .finally(() => {
        this.reading = undefined;
      });
    return this.reading;
  }

  private async read(part: ListHistoryRequestJson): Promise<ListHistoryResponseJson & { asOf?: string }> {
    if (!this.root) return call('MessageService/ListHistory', { room: this.id, ...part });
    const wanted = { room: this.id, rootSeq: String(this.root), ...part };
    const page = await call<ListThreadResponseJson>('MessageService/ListThread', wanted);
    // Between its messages there is nothing of the thread, and neither is there towards where we stand.
    return part.beforeSeq
      ? { ...page, fromSeq: page.fromSeq || String(this.root), toSeq: String(Number(part.beforeSeq) - 1) }
      : { ...page, fromSeq: String(Number(part.afterSeq) + 1) };
  }

  private reachNewest(): void {
    this.reached.value = true;
    watch(this.id, this.timeline.to, this);
  }

  told(told: { event?: EventJson; gap?: GapJson }[]): void {
    for (const { event, gap } of told) {
      // Rows that are already shown may have been lost.
      if (event?.kind === 'room_restored' && Number(event.seq) > this.timeline.to) return this.reset();
      if (event) this.timeline.addEvent(event);
      else if (gap) this.timeline.addGap(gap);
    }
    this.draw();
  }

  reset(): void {
    void this.open();
  }

  private showRows(): void {
    this.shown.value = this.timeline.visibleRows();
    this.countReplies();
  }

  private countReplies(): void {
    const inInbox = roomOf(this.id).peek()?.replies ?? [];
    const replies = this.timeline
      .unseen(Math.min(this.repliesAbove, ...inInbox.map(seq => seq - 1)), this.seenInThreads)
      .filter(({ seq, event }) => event.threadSeq && (seq > this.repliesAbove || inInbox.includes(seq)));
    if (!replies.length && !this.newReplies.peek().size) return;
    this.newReplies.value = Map.groupBy(replies, ({ event }) => Number(event.threadSeq));
  }

  private draw(): void {
    this.showRows();
    const first = this.find(this.root)?.event.sender;
    if (first) began.set(this.writingPlace, first);
    // A thread's messages come as they read now.
    if (!this.root) for (const seq of this.timeline.missingEdits()) void this.readEdit(seq);
  }

  private readonly edits = new Set<number>();
  private async readEdit(seq: number): Promise<void> {
    if (this.edits.has(seq)) return;
    this.edits.add(seq);
    const { events = [] } = await this.read({ afterSeq: String(seq - 1), pageSize: 1 });
    for (const event of events) this.timeline.learnEdit(event);
    this.showRows();
  }

  /** Leads to the newest: what is passed over by that counts as read. */
  toNewest(): void {
    this.isAside = false;
    this.sought = 0;
  }

  /** Somebody has these rows before their eyes. All above them is read as well, unless a link has led past it. */
  saw(first: number, last: number): void {
    const rows = this.shown.peek();
    const [from, to] = [rows[first], rows[Math.min(last, rows.length - 1)]];
    if (!from || !to) return;
    if (this.root) return open.get(this.id)?.sawThread(this.root, to.seq);
    // What was kept of last time may begin far below what was read.
    if (this.loading.peek() !== 'ready') return;
    if (this.isAside && this.firstUnread() < from.seq) return;
    this.isAside = false;
    if (this.markOnEntry && this.markOnEntry <= to.seq) {
      this.markOnEntry = 0;
      markUnread(this.id, 0);
    }
    this.markRead(to === rows.at(-1) && this.reached.peek() ? this.timeline.to : to.seq);
  }

  /** The reader has seen a thread up to a reply. The read mark follows as far as nothing else is unread. */
  sawThread(root: number, seq: number): void {
    if (seq <= (this.seenInThreads.get(root) ?? 0)) return;
    this.seenInThreads.set(root, seq);
    if (seq > root) markRepliesRead(this.id, seq, root);
    this.countReplies();
    if (this.loading.peek() === 'ready') this.markRead(this.firstUnread() - 1);
  }

  markUnread(seq: number): void {
    this.markOnEntry = 0;
    markUnread(this.id, seq);
    this.newAbove.value = seq - 1;
  }

  private get readMark(): number {
    return Math.max(this.marked, roomOf(this.id).peek()?.read ?? 0);
  }

  private markRead(upTo: number): void {
    if (upTo <= this.readMark) return;
    this.marked = upTo;
    // If it fails, the next one says it as well.
    request('MessageService/MarkRead', { room: this.id, seq: String(upTo) }).catch(() => undefined);
  }

  /** The first seq that may be a message which the reader has not seen. */
  private firstUnread(): number {
    const { timeline, readMark } = this;
    if (timeline.from > readMark + 1) return readMark + 1;
    return timeline.unseen(readMark, this.seenInThreads)[0]?.seq ?? timeline.to + 1;
  }

  /** The reader comes back, to the place where they stopped reading if there is something new. */
  entered(): void {
    this.markOnEntry = roomOf(this.id).peek()?.marked ?? 0;
    // The read mark was moved elsewhere, such as on another device.
    if (this.readMark > this.marked) this.repliesAbove = this.readMark;
    this.countReplies();
    const read = this.readUpTo();
    if (read === undefined) return;
    this.newAbove.value = read;
    this.place = undefined;
    // A link has led elsewhere last time: to go on from there would count all that lies between as read.
    const isElsewhere = this.timeline.from > read + 1 || this.timeline.to < read;
    if (this.loading.peek() !== 'ready' || !isElsewhere) return;
    this.loading.value = 'loading';
    void this.open();
  }

  /** The reader goes elsewhere: what is here now is old news when they come back. */
  left(): void {
    this.newAbove.value = undefined;
    this.sought = 0;
    this.isAside = false;
    this.keep();
  }

  close(): void {
    this.generation++;
    this.heedErasures();
    this.heedRoom();
    unwatch(this.id, this);
  }
}

/** Why something was refused, for people. */
export function textOf({ reason, message, note = '' }: Fault): string {
  const own = ownWords(reason);
  return own ? `${own} ${note}`.trim() : sentence(message);
}

export function messageOf(error: unknown): string {
  if (error instanceof Refused) return textOf(error.fault);
  if (isMissingPart(error)) {
    void lookForRelease();
    return `${t('part-missing')}. ${t('part-missing-text')}`;
  }
  console.error(error);
  return String(error);
}

/** Whom a message of a place answers: who began its thread, as far as that was open or its room knows. `edits`: the message, if it is there. */
export function whomAnswers(place: string, edits = 0): string {
  // From feature level 3 on replies reach a thread's people by their inbox, without a mention.
  if (hasLevel3.peek()) return '';
  const [room = '', thread] = place.split('/');
  const here = open.get(room);
  const root = thread ?? here?.find(edits)?.event.threadSeq ?? '';
  return began.get(`${room}/${root}`) ?? here?.find(Number(root))?.event.sender ?? '';
}

/** A room whose messages are at hand. */
export const openedRoom = (id = ''): OpenRoom | undefined => open.get(id);

/** By the places of the threads that were open. */
const began = new Map<string, string>();

/** Rooms that stay ready to be shown at once. */
const KEPT = 6;
const open = new Map<string, OpenRoom>();

export function openRoom(id: string): OpenRoom {
  const known = open.get(id) ?? new OpenRoom(id);
  known.entered();
  open.delete(id);
  open.set(id, known);
  const oldest = open.keys().next().value as string;
  if (open.size > KEPT) {
    open.get(oldest)?.close();
    open.delete(oldest);
  }
  return known;
}

addEventListener('visibilitychange', () => {
  if (document.hidden) for (const room of open.values()) room.keep();
});
