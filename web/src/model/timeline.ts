// Turns a room's events into rows: messages with their latest text and reactions, and system lines for other events. A
// timeline covers a contiguous range of seqs, which can grow at both ends.
import type { FileJson, GapReasonJson } from '../gen/hansard/v1/event_pb.ts';
import type { ListHistoryResponseJson, ReactionCountJson, ThreadJson } from '../gen/hansard/v1/message_pb.ts';
import type { EventJson, GapJson } from '../shared/messages.ts';
import { originalTime } from './imported.ts';
import { copiedReply } from './reply-copy.ts';
import { dayNumber } from './time.ts';

/** The summary of a thread that is shown at its root message. */
export interface ThreadSummary {
  replies: number;
  lastSeq: number;
  lastTime: number;
  /** The most recent repliers first, at most 5. */
  people: readonly string[];
}

export interface Reaction {
  reaction: string;
  people: number;
  own: boolean;
}

/** A row. Entries are immutable, so that a row re-renders only when its content changes. */
export interface Entry {
  seq: number;
  /** The time to show, or 0 if there is none. */
  time: number;
  event: EventJson;
  /** The message's latest text. */
  text: string;
  /** The seq of the latest edit, or 0. */
  edited: number;
  redacted: boolean;
  reactions: readonly Reaction[];
  thread?: ThreadSummary | undefined;
  /** The users who joined this message's call, as far as the loaded range shows. */
  joined?: readonly string[] | undefined;
  /** Consecutive joins and invitations that are merged into this row, starting with its own event. */
  arrivals?: readonly EventJson[];
  /** Set if the row represents a range of hidden seqs. */
  gap?: GapJson;
}

/** Event kinds that modify an earlier message. */
const CHANGES = new Set([
  'edit',
  'redaction',
  'reaction',
  'reaction_ended',
  'file_judged',
  'file_released',
  'call_joined',
  'link_preview',
  'link_preview_removed',
]);
/** This change also gets its own row, so that all members see who released a file that could not be scanned. */
const RELEASED = 'file_released';
const ASKED = 'acknowledgement_asked';
/** Event kinds that are shown in the read confirmation card of their message. */
const ACKNOWLEDGEMENTS = new Set([ASKED, 'acknowledged', 'acknowledgement_reminded']);
/** Gaps that get no row, such as the withheld edit of a message that the user may not see. */
const HIDDEN_GAPS = new Set(['GAP_REASON_WITHHELD', 'GAP_REASON_JOINS', 'GAP_REASON_UNSPECIFIED', undefined]);
/**
 * The maximum number of joins and invitations per row. The list loads pages until it has enough rows, so merging
 * without a limit could make it load thousands of joins.
 */
const MAX_ARRIVALS = 50;
/** An import adds all members at once, at the start of the room, where few users scroll. */
const MAX_IMPORTED_ARRIVALS = 1000;
/** The entries of one import are recorded less than this apart. */
const IMPORT_PAUSE_MS = 60_000;

export class Timeline {
  rows: Entry[] = [];
  /** The first and last loaded seq. `from` is 1 at the start of the room, and greater than `to` while empty. */
  from: number;
  to: number;
  /** Whether the loaded range has a request for read confirmation. */
  hasRequestEvents = false;
  private readonly changes = new Map<number, EventJson>();
  /** For each message, the seq up to which its reactions, file verdicts and link previews include changes. */
  private readonly counted = new Map<number, number>();
  /** The latest known state of each user's reaction, keyed by message, reaction and user. */
  private readonly reacted = new Map<string, { seq: number; isActive: boolean }>();
  /** The participants of each call, by its message's seq. The message may arrive later, in an older page. */
  private readonly joined = new Map<number, readonly string[]>();
  /** The erased or expired seqs, with the reason. A page that was fetched earlier may still contain them. */
  private readonly erased = new Map<number, GapReasonJson>();

  constructor(
    private readonly me: string,
    after: number,
    /** If not 0, the timeline shows only this message and its replies. */
    private readonly root = 0,
  ) {
    this.from = after + 1;
    this.to = after;
  }

  get hasReachedStart(): boolean {
    return this.from <= Math.max(1, this.root);
  }

  /** Adds a page that is adjacent to either end of the loaded range. Other pages are ignored. */
  addPage(page: ListHistoryResponseJson): void {
    const from = Number(page.fromSeq ?? 0);
    const to = Number(page.toSeq ?? 0);
    if (!from || (to !== this.from - 1 && from !== this.to + 1)) return;
    const isOlder = from < this.from;
    const counts = new Map((page.reactions ?? []).map(message => [message.seq, message.counts]));
    const threads = new Map((page.threads ?? []).map(thread => [thread.seq, summaryOf(thread)]));
    const rows: Entry[] = [];
    for (const event of page.events ?? []) {
      const seq = Number(event.seq);
      if (CHANGES.has(event.kind ?? '')) this.changes.set(seq, event);
      this.hasRequestEvents ||= event.kind === ASKED;
      if (this.isRow(event))
        rows.push({ ...this.entryOf(event, counts.get(event.seq)), thread: threads.get(event.seq) });
      this.counted.set(seq, Number(page.headSeq ?? to));
    }
    for (const gap of page.gaps ?? []) if (isVisibleGap(gap)) rows.push(gapEntry(gap));
    rows.sort((a, b) => a.seq - b.seq);
    this.rows = isOlder ? rows.concat(this.rows) : this.rows.concat(rows);
    if (isOlder) this.from = from;
    else this.to = to;
    for (const event of page.events ?? []) {
      if (CHANGES.has(event.kind ?? '')) this.apply(event);
      this.trackErased(event);
    }
    this.replaceErasedRows();
  }

  /** Appends an event if it has the next seq. Duplicates are ignored. */
  addEvent(event: EventJson): void {
    const seq = Number(event.seq);
    if (seq !== this.to + 1) return;
    this.to = seq;
    this.hasRequestEvents ||= event.kind === ASKED;
    if (CHANGES.has(event.kind ?? '')) {
      this.changes.set(seq, event);
      this.apply(event);
    }
    if (this.isRow(event) && (!this.root || seqOf(event.threadSeq) === this.root)) {
      this.rows = [...this.rows, this.entryOf(event)];
      if (!this.root && event.threadSeq) this.countReply(event);
    }
    if (event.goneSeqs?.length) this.applyErasure(event);
  }

  private isRow({ kind = '' }: EventJson): boolean {
    return !(CHANGES.has(kind) || ACKNOWLEDGEMENTS.has(kind)) || (kind === RELEASED && !this.root);
  }

  /**
   * Returns the rows to render. A reply is shown only in its thread, unless it is also sent to the room, mentions the
   * user or has lost its root.
   */
  visibleRows(): Entry[] {
    const rows = this.rows.filter(({ event, redacted }, at) => {
      const root = seqOf(event.threadSeq);
      // The history of a deleted reply no longer has the flag.
      if (this.root || !root || (event.alsoInRoom && !redacted)) return true;
      if (event.mentionAll || event.mentions?.includes(this.me)) return !isCopyOf(event, this.rows[at + 1]);
      return root >= this.from && this.find(root)?.event.kind !== 'message';
    });
    return withArrivalsMerged(withoutImportTimes(rows));
  }

  /**
   * Returns other users' messages after a seq, except seen replies. `seenInThreads` has each thread's last seen seq.
   */
  unseen(after: number, seenInThreads: ReadonlyMap<number, number>): Entry[] {
    return this.rows.slice(this.indexOf(after + 1)).filter(({ seq, redacted, event }) => {
      const isNew = event.kind === 'message' && event.sender !== this.me && !redacted && !event.imported;
      return isNew && seq > (seenInThreads.get(seqOf(event.threadSeq)) ?? 0);
    });
  }

  /** Removes the content that an erasure or expiry event lists. The event may be far beyond the loaded range. */
  applyErasure(event: EventJson): void {
    this.trackErased(event);
    this.replaceErasedRows();
  }

  /** Drops erased reactions. Their entries may be outside this timeline, so only the server knows which remain. */
  async pruneReactions(read: (afterSeq: string) => Promise<ListHistoryResponseJson>): Promise<void> {
    let page: ListHistoryResponseJson = {};
    for (const { seq, reactions } of this.rows) {
      if (!reactions.length) continue;
      if (seq > seqOf(page.toSeq)) page = await read(String(seq - 1));
      const remaining = page.reactions?.find(message => seqOf(message.seq) === seq)?.counts;
      // A reaction that changed while the page was read is newer than the page.
      const stays = (reaction: Reaction) =>
        !reactions.includes(reaction) || remaining?.some(count => count.reaction === reaction.reaction);
      this.rows = this.rows.map(row => (row.seq === seq ? { ...row, reactions: row.reactions.filter(stays) } : row));
    }
  }

  private trackErased({ kind, goneSeqs = [] }: EventJson): void {
    const reason = kind === 'expired' ? 'GAP_REASON_RETENTION' : 'GAP_REASON_ERASED';
    for (const seq of goneSeqs) this.erased.set(Number(seq), reason);
  }

  /** Replaces erased rows with gaps, as a fresh load would show them. Adjacent gaps with the same reason are merged. */
  private replaceErasedRows(): void {
    for (const { seq, event, redacted, gap } of this.rows)
      if (!gap && !redacted && this.erased.has(seq)) this.uncountReply(event);
    this.rows = this.rows
      .map(row => {
        const reason = this.erased.get(row.seq);
        const seq = String(row.seq);
        return reason && !row.gap ? gapEntry({ room: row.event.room ?? '', fromSeq: seq, toSeq: seq, reason }) : row;
      })
      .filter(({ gap }, at, rows) => !gap || gap.reason !== rows[at - 1]?.gap?.reason);
  }

  /** Updates the thread summary of a new reply's root message. */
  private countReply(event: EventJson): void {
    const root = seqOf(event.threadSeq);
    const at = this.indexOf(root);
    const entry = this.rows[at];
    // A page that was fetched after the reply already counts it.
    if (entry?.seq !== root || seqOf(event.seq) <= (entry.thread?.lastSeq ?? 0)) return;
    const { replies = 0, people = [] } = entry.thread ?? {};
    const sender = event.sender ?? '';
    this.rows[at] = {
      ...entry,
      thread: {
        replies: replies + 1,
        lastSeq: seqOf(event.seq),
        lastTime: Date.parse(originalTime(event)),
        people: [sender, ...people.filter(other => other !== sender)].slice(0, 5),
      },
    };
  }

  addGap(gap: GapJson): void {
    if (Number(gap.fromSeq) !== this.to + 1) return;
    this.to = Number(gap.toSeq);
    if (isVisibleGap(gap)) this.rows = [...this.rows, gapEntry(gap)];
  }

  /** Returns the newest rows as a history page, to be cached for offline use. */
  newest(count: number): ListHistoryResponseJson {
    const rows = this.visibleRows()
      .slice(-count)
      .filter(({ gap }) => !gap);
    return {
      events: rows.flatMap(
        ({ event, text, edited, arrivals }) =>
          arrivals ?? {
            ...event,
            text,
            changedBySeq: String(edited || event.changedBySeq || 0),
          },
      ),
      reactions: rows.map(({ event, reactions }) => ({
        seq: event.seq ?? '0',
        counts: reactions.map(({ reaction, people, own }) => ({ reaction, people: String(people), own })),
      })),
      threads: rows.flatMap(({ seq, thread }) => (thread?.lastTime ? threadJsonOf(seq, thread) : [])),
      fromSeq: String(rows[0]?.seq ?? 0),
      toSeq: String(this.to),
      headSeq: String(this.to),
    };
  }

  find(seq: number): Entry | undefined {
    const at = this.indexOf(seq);
    return this.rows[at]?.seq === seq ? this.rows[at] : undefined;
  }

  indexOf(seq: number): number {
    return indexIn(this.rows, seq);
  }

  /** Returns the seqs of edits that apply to loaded messages, but are themselves beyond the loaded range. */
  missingEdits(): number[] {
    return this.rows.filter(row => row.edited > 0 && !this.changes.has(row.edited)).map(row => row.edited);
  }

  /** Applies an edit from beyond the loaded range. */
  applyEdit(event: EventJson): void {
    this.changes.set(Number(event.seq), event);
    if (event.kind === 'edit') this.apply(event);
  }

  private entryOf(event: EventJson, counts: ReactionCountJson[] = []): Entry {
    const changed = Number(event.changedBySeq ?? 0);
    const redacted = changed > 0 && !event.text;
    return {
      seq: Number(event.seq),
      time: Date.parse(originalTime(event)) || 0,
      event,
      text: event.text ?? '',
      edited: redacted ? 0 : changed,
      redacted,
      joined: this.joined.get(seqOf(event.seq)),
      reactions: counts.map(({ reaction = '', people, own = false }) => ({ reaction, people: Number(people), own })),
    };
  }

  /**
   * Returns the users known to have added this reaction. For reactions outside the loaded range only counts are known.
   */
  reactorsOf(target: number, reaction: string): string[] {
    const start = `${target} ${reaction} `;
    return [...this.reacted].flatMap(([key, { isActive }]) =>
      isActive && key.startsWith(start) ? key.slice(start.length) : [],
    );
  }

  private trackReaction({ kind, seq, targetSeq, reaction, sender }: EventJson): void {
    const key = `${targetSeq} ${reaction} ${sender}`;
    if (seqOf(seq) > (this.reacted.get(key)?.seq ?? 0))
      this.reacted.set(key, { seq: seqOf(seq), isActive: kind === 'reaction' });
  }

  private apply(change: EventJson): void {
    if (change.kind === 'reaction' || change.kind === 'reaction_ended') this.trackReaction(change);
    const target = Number(change.targetSeq);
    if (change.kind === 'call_joined')
      this.joined.set(target, [...new Set(this.joined.get(target)).add(change.sender ?? '')]);
    const at = this.indexOf(target);
    const entry = this.rows[at];
    if (entry?.seq !== target || entry.gap) return;
    const changed = this.withChange(entry, change);
    if (changed === entry) return;
    this.rows = this.rows.slice();
    this.rows[at] = changed;
    if (changed.redacted) this.uncountReply(entry.event);
  }

  private uncountReply(event: EventJson): void {
    const at = this.indexOf(seqOf(event.threadSeq));
    const root = this.rows[at];
    if (!root?.thread || root.seq !== seqOf(event.threadSeq)) return;
    this.rows[at] = { ...root, thread: { ...root.thread, replies: root.thread.replies - 1 } };
  }

  private withChange(entry: Entry, change: EventJson): Entry {
    const seq = Number(change.seq);
    switch (change.kind) {
      case 'edit':
        if (seq < entry.edited || entry.redacted) return entry;
        return { ...entry, event: { ...entry.event, ...mentionsOf(change) }, text: change.text ?? '', edited: seq };
      case 'redaction':
        return { ...entry, text: '', edited: 0, redacted: true, reactions: [] };
      case 'call_joined':
        return entry.redacted ? entry : { ...entry, joined: this.joined.get(entry.seq) };
      case 'file_judged':
      case 'file_released':
        if (seq <= (this.counted.get(entry.seq) ?? 0)) return entry;
        return { ...entry, event: { ...entry.event, files: withVerdict(entry.event.files, change) } };
      case 'link_preview':
      case 'link_preview_removed':
        if (seq <= (this.counted.get(entry.seq) ?? 0)) return entry;
        return { ...entry, event: { ...entry.event, linkPreviews: change.linkPreviews ?? [] } };
      default:
        if (seq <= (this.counted.get(entry.seq) ?? 0)) return entry;
        return { ...entry, reactions: this.react(entry.reactions, change) };
    }
  }

  private react(reactions: readonly Reaction[], change: EventJson): readonly Reaction[] {
    const reaction = change.reaction ?? '';
    const step = change.kind === 'reaction' ? 1 : -1;
    const isOwn = change.sender === this.me;
    const known = reactions.find(other => other.reaction === reaction);
    if (!known) return step > 0 ? [...reactions, { reaction, people: 1, own: isOwn }] : reactions;
    const changed = { reaction, people: known.people + step, own: isOwn ? step > 0 : known.own };
    return reactions.map(other => (other === known ? changed : other)).filter(({ people }) => people > 0);
  }
}

/** Whether `row` is the copy of this reply that was also sent to the room. */
function isCopyOf({ room, sender, threadSeq, text = '' }: EventJson, row?: Entry): boolean {
  const copy = row?.event.sender === sender ? copiedReply(room, row?.text) : undefined;
  return copy !== undefined && copy.threadSeq === threadSeq && copy.text.startsWith(text);
}

/**
 * Removes the times that would break the order of days. A deleted imported message has only the time of the import, and
 * an imported pin directly follows its message, however much later it was made.
 */
function withoutImportTimes(rows: Entry[]): Entry[] {
  let imported: EventJson | undefined;
  return rows.map(row => {
    if (row.event.imported) imported = row.event;
    const isMisleading = row.event.imported
      ? row.event.kind === 'pinned'
      : row.redacted && row.time - Date.parse(imported?.time ?? '') < IMPORT_PAUSE_MS;
    return isMisleading ? { ...row, time: 0 } : row;
  });
}

/** An import lists its former members among the current ones, as `left` events. Automatic adds have no sender. */
const isArrival = ({ event: { kind, sender, imported, origin } }: Entry): boolean =>
  Boolean(sender || (kind === 'invited' && !origin)) && (kind === 'joined' || kind === (imported ? 'left' : 'invited'));

function withArrivalsMerged(rows: Entry[]): Entry[] {
  const merged: Entry[] = [];
  for (const row of rows) {
    const last = merged.at(-1);
    const canMerge = last && isArrival(row) && isArrival(last) && dayNumber(last.time) === dayNumber(row.time);
    if (canMerge && last.arrivals?.length !== (row.event.imported ? MAX_IMPORTED_ARRIVALS : MAX_ARRIVALS))
      merged[merged.length - 1] = { ...last, arrivals: [...(last.arrivals ?? [last.event]), row.event] };
    else merged.push(row);
  }
  return merged;
}

/** Returns the index of the first row at or after a seq. */
export function indexIn(rows: readonly Entry[], seq: number): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((rows[middle] as Entry).seq < seq) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** An edit replaces all of a message's mentions with its own. */
const mentionsOf = ({ mentions = [], mentionAll = false, mentionGroups = [] }: EventJson): Partial<EventJson> => ({
  mentions,
  mentionAll,
  mentionGroups,
});

function withVerdict(files: FileJson[] = [], { fileVerdict }: EventJson): FileJson[] {
  const at = (fileVerdict?.file ?? 0) - 1;
  return files.map((file, index) =>
    index === at ? { ...file, state: fileVerdict?.state ?? 'FILE_STATE_WAITING' } : file,
  );
}

const seqOf = (seq: string | undefined): number => Number(seq ?? 0);

function summaryOf(thread: ThreadJson): ThreadSummary {
  return {
    replies: Number(thread.replies ?? 0),
    lastSeq: seqOf(thread.lastSeq),
    lastTime: Date.parse(thread.lastTime ?? ''),
    people: thread.people ?? [],
  };
}

function threadJsonOf(seq: number, { replies, lastSeq, lastTime, people }: ThreadSummary): ThreadJson {
  const counts = { seq: String(seq), replies: String(replies), lastSeq: String(lastSeq) };
  return { ...counts, lastTime: new Date(lastTime).toISOString(), people: [...people] };
}

function isVisibleGap(gap: GapJson): boolean {
  return !HIDDEN_GAPS.has(gap.reason);
}

function gapEntry(gap: GapJson): Entry {
  const event = { room: gap.room ?? '', kind: 'gap' };
  const seq = Number(gap.fromSeq);
  return { seq, time: 0, event, text: '', edited: 0, redacted: false, reactions: [], gap };
}
