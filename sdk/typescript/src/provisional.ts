// Keeps changes whose ack was provisional, and resends them if a forced failover loses them. A failover never reuses a
// seq, so a room and a seq identify a change. See docs/operate/offices/set-homes.md#final-and-provisional-acks.
import {
  type DescMessage,
  fromBinary,
  type Message,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import type { Any } from '@bufbuild/protobuf/wkt';
import type { Method } from './calls.js';
import { HansardError } from './errors.js';
import {
  type EditMessageRequest,
  MessageService,
  type RedactMessageRequest,
  type SendMessageRequest,
} from './gen/hansard/v1/message_pb.js';
import { CommitState } from './gen/hansard/v1/office_pb.js';
import { type Commit, type RemoveMemberRequest, RoomService } from './gen/hansard/v1/room_pb.js';
import { Pause } from './time.js';

const MAX_KEPT_BYTES = 64 << 20;
/** The approximate memory of a kept change, in addition to its encoded size. */
const CHANGE_OVERHEAD_BYTES = 1024;
/** The maximum number of seqs in one CheckCommits call. */
const PAGE_SIZE = 1000;
/** The number of rooms that are checked concurrently. The other call slots stay free for the program. */
const ROOMS_AT_ONCE = 8;
const FIRST_PAUSE_MS = 500;
const MAX_PAUSE_MS = 8000;
/** The age up to which a change is resent. A cluster that archives history forgets request ids after 90 days. */
const MAX_RESEND_AGE_MS = 30 * 86_400_000;
/** After these refusals, a deletion or removal has nothing left to do. */
const NOTHING_TO_REPEAT = /^(PERSON_NOT_MEMBER|ROOM_UNKNOWN|TARGET_REDACTED|TARGET_UNKNOWN)$/;

const { checkCommits, editMessage, listHistory, redactMessage, sendMessage } = MessageService.method;
const KEPT_METHODS = [sendMessage, editMessage, redactMessage, RoomService.method.removeMember];

type Request = SendMessageRequest | EditMessageRequest | RedactMessageRequest | RemoveMemberRequest;
export type LossHandler = (error: HansardError) => unknown;
/** Makes a call with a finite deadline, and does not pass its response to `observe`. */
type Invoke = <Input extends DescMessage, Output extends DescMessage>(
  method: Method<Input, Output>,
  request: MessageInitShape<Input>,
) => Promise<MessageShape<Output>>;

interface Change {
  method: (typeof KEPT_METHODS)[number];
  request: Request;
  bytes: number;
  keptAt: number;
  /** For a bot's reply, the seq of the message that it answers. */
  answers?: bigint;
}

interface Room {
  /** By the seq in the ack. */
  changes: Map<bigint, Change>;
  /** The new seqs of resent messages, for the changes that refer to them. */
  moved: Map<bigint, bigint>;
}

export function logLoss(error: HansardError): void {
  console.error(`hansard: request ${error.requestId} had a provisional ack and cannot be resent:`, error);
}

export class Provisional {
  readonly #invoke: Invoke;
  readonly #onLost: LossHandler;
  readonly #rooms = new Map<string, Room>();
  readonly #pause = new Pause();
  #bytes = 0;
  #polling: Promise<void> | undefined;
  #endedBy: HansardError | undefined;

  constructor(invoke: Invoke, onLost: LossHandler) {
    this.#invoke = invoke;
    this.#onLost = onLost;
  }

  /** Keeps the request of a successful call if it is a provisional change. */
  observe(body: Any, response: Message): void {
    const { commit } = response as { commit?: Commit };
    if (!commit?.provisional) return;
    const method = KEPT_METHODS.find(({ output }) => output.typeName === response.$typeName);
    if (!method) return;
    // Decoding makes a copy that the program cannot modify.
    const request = fromBinary(method.input, body.value);
    if (request.$typeName === 'hansard.v1.RedactMessageRequest') this.#dropTexts(commit.room, request.targetSeq);
    const bytes = body.value.length + CHANGE_OVERHEAD_BYTES;
    if (this.#bytes + bytes > MAX_KEPT_BYTES) {
      const message = 'the memory for provisional changes is full: repeat the request after `settled` resolves';
      void this.#report(new HansardError('unknown', message, { requestId: request.requestId }));
    } else {
      this.#keep(commit, { method, request, bytes, keptAt: Date.now() });
    }
  }

  /** Makes a kept reply depend on its message. If both are lost, the bot answers the resent message instead. */
  markAsReply({ room, seq }: Commit, answers: bigint): void {
    const change = this.#rooms.get(room)?.changes.get(seq);
    if (change) change.answers = answers;
  }

  async settled(): Promise<void> {
    while (this.#rooms.size > 0) {
      if (this.#endedBy) throw this.#endedBy;
      await this.#polling;
    }
  }

  end(error: HansardError): void {
    this.#endedBy = error;
    this.#pause.interrupt();
  }

  #keep({ room, seq }: Commit, change: Change): void {
    this.#drop(room, seq);
    const kept: Room = this.#rooms.get(room) ?? { changes: new Map(), moved: new Map() };
    this.#rooms.set(room, kept);
    kept.changes.set(seq, change);
    this.#bytes += change.bytes;
    this.#polling ??= this.#poll();
  }

  #drop(room: string, seq: bigint): void {
    const changes = this.#rooms.get(room)?.changes;
    this.#bytes -= changes?.get(seq)?.bytes ?? 0;
    changes?.delete(seq);
    if (changes?.size === 0) this.#rooms.delete(room);
  }

  /** Drops a deleted message and its edits, so that a failover does not bring back their texts. */
  #dropTexts(room: string, deleted: bigint): void {
    for (const [seq, { request }] of this.#rooms.get(room)?.changes ?? []) {
      const isEdit = request.$typeName === 'hansard.v1.EditMessageRequest' && request.targetSeq === deleted;
      if (seq === deleted || isEdit) this.#drop(room, seq);
    }
  }

  async #report(error: HansardError): Promise<void> {
    try {
      await this.#onLost(error);
    } catch (failure) {
      logLoss(error);
      console.error('hansard: `onLost` failed:', failure);
    }
  }

  async #poll(): Promise<void> {
    let pause = FIRST_PAUSE_MS;
    while (this.#rooms.size > 0 && !this.#endedBy) {
      await this.#pause.wait(pause);
      pause = Math.min(2 * pause, MAX_PAUSE_MS);
      // The workers share this iterator.
      const rooms = [...this.#rooms.keys()].values();
      const work = async (): Promise<void> => {
        for (const room of rooms) if (await this.#settleRoom(room).catch(() => false)) pause = FIRST_PAUSE_MS;
      };
      await Promise.all(Array.from({ length: ROOMS_AT_ONCE }, work));
    }
    this.#polling = undefined;
  }

  /** Settles a room's changes in order. Returns false, or rejects, at the first one that must wait. */
  async #settleRoom(room: string): Promise<boolean> {
    const pending = [...(this.#rooms.get(room)?.changes.keys() ?? [])].sort((a, b) => Number(a - b));
    while (pending.length > 0) {
      const seqs = pending.splice(0, PAGE_SIZE);
      const { states } = await this.#invoke(checkCommits, { room, seqs });
      for (const [index, seq] of seqs.entries()) {
        if (states[index] === CommitState.LOST) await this.#resend(room, seq);
        else if (states[index] !== CommitState.FINAL) return false;
        this.#drop(room, seq);
      }
    }
    return true;
  }

  /** Resends a lost change, or reports its refusal. Rejects if the outcome is unknown. */
  async #resend(room: string, seq: bigint): Promise<void> {
    const kept = this.#rooms.get(room);
    const change = kept?.changes.get(seq);
    if (!kept || !change) return;
    const { method, request, answers } = change;
    if (Date.now() - change.keptAt > MAX_RESEND_AGE_MS) {
      const message = "the change is over 30 days old: check the room's history before you send it again";
      return void this.#report(new HansardError('unknown', message, { requestId: request.requestId }));
    }
    if ('threadSeq' in request) request.threadSeq = kept.moved.get(request.threadSeq) ?? request.threadSeq;
    if ('targetSeq' in request) request.targetSeq = kept.moved.get(request.targetSeq) ?? request.targetSeq;
    try {
      if (answers) {
        const { events } = await this.#invoke(listHistory, { room, afterSeq: answers - 1n, pageSize: 1 });
        if (!events.some(event => event.seq === answers)) return;
      }
      const { commit } = (await this.#invoke<DescMessage, DescMessage>(method, request)) as { commit?: Commit };
      if (commit) kept.moved.set(seq, commit.seq);
      if (commit?.provisional) this.#keep(commit, change);
    } catch (error) {
      if (!(error instanceof HansardError && error.kind === 'refused')) throw error;
      // A reused id means that the change was recovered from the office's disks.
      if (error.reason === 'REQUEST_REUSED') return;
      if (!('text' in request) && NOTHING_TO_REPEAT.test(error.reason ?? '')) return;
      void this.#report(new HansardError('refused', error.message, { ...error, requestId: request.requestId }));
    }
  }
}
