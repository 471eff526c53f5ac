// The outbox of uncommitted changes. They are sent in order, one at a time per room, until their outcome is known.

import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import { generateId } from '../shared/id.ts';
import type { EventJson, Unsent } from '../shared/messages.ts';
import type { Kept } from '../shared/provisional.ts';
import { isTooOld, TOO_OLD } from '../shared/request-age.ts';
import { readUnsent, replaceUnsent } from '../shared/store.ts';
import type { Calls } from './calls.ts';
import { HELD, Refused, UNAUTHENTICATED } from './fault.ts';
import type { Provisional } from './provisional.ts';

const KINDS: Record<string, string> = {
  'MessageService/SendMessage': 'message',
  'MessageService/EditMessage': 'edit',
};

export class Outbox {
  private readonly entries = new Map<string, Unsent>();
  /** The request id in flight, by room. */
  private readonly inFlight = new Map<string, string>();

  constructor(
    private readonly calls: Calls,
    /** Returns the newest seq of a room that pages have received. */
    private readonly deliveredSeq: (room: string) => number,
    private readonly changed: () => void,
    private readonly provisional: Pick<Provisional, 'acknowledged' | 'restore'>,
  ) {}

  list(): Unsent[] {
    return [...this.entries.values()];
  }

  async load(person: string): Promise<void> {
    // Treat damaged storage as empty.
    for (const unsent of await readUnsent(person).catch(() => [])) {
      if (unsent.keptSince) this.provisional.restore(unsent as Kept);
      else this.add(unsent);
    }
  }

  add(unsent: Unsent): void {
    if (this.entries.has(unsent.id)) return;
    this.entries.set(unsent.id, unsent);
    this.changed();
    void this.next(unsent.room);
  }

  /** Removes an entry, for example a refused change that the user discarded or replaced. */
  forget(id: string): void {
    if (this.entries.delete(id)) this.changed();
  }

  /**
   * Removes other users' entries when the user changes. Entries added before the user was known may be the new user's.
   */
  clear(person: string): void {
    for (const { id, person: writer, room } of this.entries.values()) {
      if (writer === person) continue;
      this.entries.delete(id);
      if (this.inFlight.get(room) === id) this.inFlight.delete(room);
    }
    this.changed();
  }

  /**
   * Removes the entry that an event matches, even before its response arrives, so that the message is not shown twice.
   */
  onEvent(event: EventJson, me: string): void {
    const room = event.room ?? '';
    const first = this.entries.get(this.inFlight.get(room) ?? '');
    if (
      first &&
      event.sender === me &&
      event.kind === KINDS[first.method] &&
      (event.text ?? '') === (first.body.text ?? '')
    ) {
      this.forget(first.id);
    }
    for (const held of this.entries.values()) {
      const isMatch = held.refused?.reason === HELD && held.room === room && event.sender === me;
      if (!isMatch || event.kind !== 'message' || event.text !== held.body.text) continue;
      this.forget(held.id);
      void this.finish(held, { seq: event.seq ?? '' });
      break;
    }
    this.settle(room, Number(event.seq));
  }

  /** Removes the committed entries up to a seq that pages have reached. */
  settle(room: string, seq: number): void {
    for (const unsent of this.entries.values()) {
      if (unsent.room === room && unsent.seq && unsent.seq <= seq) this.forget(unsent.id);
    }
  }

  private async next(room: string): Promise<void> {
    if (this.inFlight.has(room)) return;
    const pending = this.list().find(unsent => unsent.room === room && !unsent.refused && !unsent.seq);
    if (!pending) return;
    this.inFlight.set(room, pending.id);
    try {
      if (isTooOld(pending.written)) throw new Refused(TOO_OLD);
      // These two fields are for the outbox only. They request an extra call after and before this call.
      const { acknowledgeBy: _, cancels, ...fields } = pending.body;
      // If the scheduled message has already been sent, this call is refused, so the message is not sent twice.
      if (cancels) await this.calls.call('MessageService/CancelScheduled', { ...cancels, room });
      const body = { ...fields, requestId: pending.id, room };
      const { commit } = await this.calls.call<{ commit: CommitJson }>(pending.method, body, false, ({ reason }) =>
        this.replace({ ...pending, delayedBy: reason }),
      );
      await this.finish(pending, commit);
      const seq = Number(commit.seq);
      if (!KINDS[pending.method] || this.deliveredSeq(room) >= seq) this.forget(pending.id);
      else this.replace({ ...pending, seq });
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      // Keep the entry unchanged until the user has signed in again.
      if (error.fault.code === UNAUTHENTICATED) return;
      const refused = { ...pending, refused: error.fault };
      await replaceUnsent(refused).catch(() => undefined);
      this.entries.set(refused.id, refused);
      this.changed();
    } finally {
      if (this.inFlight.get(room) === pending.id) this.inFlight.delete(room);
    }
    void this.next(room);
  }

  /**
   * Handles a committed change. If it cannot be removed from storage, it is resent later and deduplicated by its id.
   */
  private async finish({ refused: _, ...sent }: Unsent, commit: CommitJson): Promise<void> {
    const { acknowledgeBy: due, cancels: _cancels, ...body } = sent.body;
    const keepOrDrop = (): Promise<void> => this.provisional.acknowledged({ ...sent, body }, commit);
    if (!due) return keepOrDrop();
    const { seq } = commit;
    // The confirmation request replaces the message in one write, so that a reload finds exactly one of them.
    const confirmationRequest = {
      ...sent,
      id: generateId(),
      method: 'MessageService/AskAcknowledgement',
      body: { seq, due },
      files: [],
    };
    await Promise.allSettled([replaceUnsent(confirmationRequest), keepOrDrop()]);
    this.add(confirmationRequest);
  }

  private replace(unsent: Unsent): void {
    if (!this.entries.has(unsent.id)) return;
    this.entries.set(unsent.id, unsent);
    this.changed();
  }
}
