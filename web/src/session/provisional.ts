// Keeps changes that were acknowledged without an off-site copy, and resends them if a failover loses them.
import type { CheckCommitsResponseJson } from '../gen/hansard/v1/office_pb.ts';
import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import { generateId } from '../shared/id.ts';
import type { EventJson, GapJson, Unsent } from '../shared/messages.ts';
import { type Kept, MAX_KEPT, type ProvisionalMark, toKept } from '../shared/provisional.ts';
import { isTooOld, TOO_OLD } from '../shared/request-age.ts';
import type { Calls } from './calls.ts';
import { isRetryable, Refused } from './fault.ts';

const FIRST_PAUSE_MS = 500;
const MAX_PAUSE_MS = 8000;
/** The maximum number of seqs in one CheckCommits request. */
const PAGE = 1000;
/** Refusals which mean that there is nothing left to delete or remove. */
const NOTHING_TO_REPEAT = /^(TARGET_|PERSON_NOT_MEMBER|ROOM_UNKNOWN)/;
export const REDACT = 'MessageService/RedactMessage';

export interface ProvisionalHost {
  /** Writes to the device's store, in the order of the calls. Neither fails. */
  save(entry: Unsent): Promise<void>;
  drop(id: string): Promise<void>;
  changed(): void;
  /** The cluster refused a resent change. */
  failed(entry: Unsent): void;
}

export class Provisional {
  private readonly entries = new Map<string, Kept>();
  private readonly polledRooms = new Set<string>();
  /** Recent deletions as `room/seq`, because a deletion can arrive before its message's ack. */
  private readonly deletions = new Set<string>();

  constructor(
    private readonly calls: Pick<Calls, 'call'>,
    private readonly host: ProvisionalHost,
  ) {}

  marks(): ProvisionalMark[] {
    return [...this.entries.values()].map(({ room, seq, body, keptSince }) => ({
      room,
      seq: Number(body.targetSeq ?? seq),
      keptSince,
    }));
  }

  /** Keeps an acknowledged change if it is provisional, and otherwise removes it from the store. */
  acknowledged(sent: Unsent, commit: CommitJson): Promise<void> {
    const kept = toKept(sent, commit);
    this.entries.delete(sent.id);
    return kept && this.add(kept) ? this.host.save(kept) : this.drop(sent.id);
  }

  /** Resumes tracking a provisional change that an earlier session or the service worker stored. */
  restore(kept: Kept): void {
    if (!this.entries.has(kept.id) && !this.add(kept)) void this.drop(kept.id);
  }

  /** The session has ended. Stored changes wait for their author's next sign-in. */
  clear(): void {
    this.entries.clear();
    this.host.changed();
  }

  /** Drops the messages that live events or a page of history show as deleted or erased. */
  observe({ events = [], gaps = [] }: { events?: EventJson[]; gaps?: GapJson[] }): void {
    for (const { room = '', kind, seq, targetSeq, text, changedBySeq, goneSeqs = [] } of events) {
      if (kind === 'redaction') this.deleted(room, [targetSeq]);
      if (kind === 'message' && Number(changedBySeq) && !text) this.deleted(room, [seq]);
      if (goneSeqs.length) this.deleted(room, goneSeqs);
    }
    for (const { room = '', reason = '', fromSeq, toSeq } of gaps) {
      if (!/ERASED|RETENTION/.test(reason)) continue;
      for (const { seq } of this.inRoom(room))
        if (seq >= Number(fromSeq) && seq <= Number(toSeq)) this.deleted(room, [seq]);
    }
  }

  /** Stops keeping these deleted messages and their edits, so that they are not resent after a failover. */
  deleted(room: string, seqs: unknown[]): void {
    for (const seq of seqs) this.deletions.add(`${room}/${seq}`);
    for (const kept of this.inRoom(room)) if (this.isDeleted(kept)) void this.drop(kept.id);
    for (const oldest of this.deletions) if (this.deletions.size > MAX_KEPT) this.deletions.delete(oldest);
  }

  private isDeleted({ room, method, seq, body }: Kept): boolean {
    return method !== REDACT && [seq, body.targetSeq].some(candidate => this.deletions.has(`${room}/${candidate}`));
  }

  private inRoom(room: string): Kept[] {
    return [...this.entries.values()].filter(kept => kept.room === room).sort((a, b) => a.seq - b.seq);
  }

  private add(kept: Kept): boolean {
    if (this.entries.size >= MAX_KEPT || this.isDeleted(kept)) return false;
    this.entries.set(kept.id, kept);
    this.host.changed();
    void this.poll(kept.room);
    return true;
  }

  private drop(id: string): Promise<void> {
    this.entries.delete(id);
    this.host.changed();
    return this.host.drop(id);
  }

  /** Each room has its own loop, so an unreachable room delays no other. */
  private async poll(room: string): Promise<void> {
    if (this.polledRooms.has(room)) return;
    this.polledRooms.add(room);
    for (let pause = FIRST_PAUSE_MS; this.inRoom(room).length;) {
      await new Promise(resolve => setTimeout(resolve, pause));
      const isSettled = await this.settle(room).catch(() => false);
      pause = isSettled ? FIRST_PAUSE_MS : Math.min(2 * pause, MAX_PAUSE_MS);
    }
    this.polledRooms.delete(room);
  }

  /** Settles a room's changes in order, and stops at the first that must wait. */
  private async settle(room: string): Promise<boolean> {
    const page = this.inRoom(room).slice(0, PAGE);
    if (!page.length) return true;
    const request = { room, seqs: page.map(({ seq }) => String(seq)) };
    const { states = [] } = await this.calls.call<CheckCommitsResponseJson>(
      'MessageService/CheckCommits',
      request,
      true,
    );
    for (const [at, kept] of page.entries()) {
      if (this.entries.get(kept.id) !== kept) continue;
      if (states[at] === 'COMMIT_STATE_FINAL') void this.drop(kept.id);
      else if (states[at] === 'COMMIT_STATE_LOST') await this.resend(kept).catch(error => this.fail(kept, error));
      else return false;
    }
    return true;
  }

  private async resend(kept: Kept, room = kept.room, body = kept.body): Promise<void> {
    if (!this.entries.has(kept.id)) return;
    if (isTooOld(kept.written)) throw new Refused(TOO_OLD);
    let commit: CommitJson;
    try {
      ({ commit } = await this.calls.call<{ commit: CommitJson }>(
        kept.method,
        { ...body, requestId: kept.id, room },
        true,
      ));
    } catch (error) {
      const isRoomLost = error instanceof Refused && error.fault.reason === 'ROOM_UNKNOWN' && room === kept.room;
      // A seq of the lost conversation would name an unrelated message in the new one.
      const hasLostTarget = (body.targetSeq || body.seq) && !kept.targetsNewRoom;
      if (!isRoomLost || !kept.peer || hasLostTarget) throw error;
      const request = { requestId: generateId(), person: kept.peer };
      const opened = await this.calls.call<{ room: { id: string } }>('RoomService/OpenDirectRoom', request, true);
      if (opened.room.id === room) throw error;
      const { threadSeq: _, ...plain } = body;
      return this.resend(kept, opened.room.id, kept.targetsNewRoom ? body : plain);
    }
    if (this.entries.has(kept.id)) {
      // Store the new seq in the changes that refer to this message first. After a crash in between, the resend returns
      // the same seq.
      this.retarget(kept, commit.seq ?? '', room !== kept.room);
      await this.acknowledged({ ...kept, room, body, targetsNewRoom: false }, commit);
    } else if (this.isDeleted(kept) && !body.targetSeq) {
      // The message was deleted while it was being resent.
      await this.calls.call(REDACT, { requestId: generateId(), room, targetSeq: commit.seq });
    }
  }

  /** Points the changes that refer to a resent message at its new seq. */
  private retarget(lost: Kept, seq: string, targetsNewRoom: boolean): void {
    for (const kept of this.inRoom(lost.room)) {
      const field = ['threadSeq', 'targetSeq', 'seq'].find(name => Number(kept.body[name]) === lost.seq);
      if (field && !kept.targetsNewRoom)
        void this.host.save(Object.assign(kept, { body: { ...kept.body, [field]: seq }, targetsNewRoom }));
    }
  }

  /** Turns a refused resend into a failed message. Rethrows if the outcome is unknown. */
  private fail({ seq: _seq, keptSince: _since, ...sent }: Kept, error: unknown): void {
    if (!(error instanceof Refused) || isRetryable(error.fault)) throw error;
    if (!this.entries.delete(sent.id)) return;
    const { reason } = error.fault;
    // A reused id means that the change was recovered from the office's disks.
    if (reason === 'REQUEST_REUSED' || (!('text' in sent.body) && NOTHING_TO_REPEAT.test(reason)))
      return void this.drop(sent.id);
    const failed = { ...sent, refused: error.fault, wasLost: true };
    void this.host.save(failed);
    this.host.changed();
    this.host.failed(failed);
  }
}
