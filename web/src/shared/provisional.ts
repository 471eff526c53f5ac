// Changes that have no off-site copy yet. They stay in the outbox's store, where `keptSince` distinguishes them.
import type { CommitJson } from '../gen/hansard/v1/room_pb.ts';
import type { Unsent } from './messages.ts';

/** The maximum number of provisional changes that are kept for resending. With 16 kB of text each, this is 32 MB. */
export const MAX_KEPT = 2000;
/**
 * The methods that are resent after a failover. Scheduled messages are not, as they may have been sent or cancelled
 * since.
 */
const RESENDABLE = /\/((Send|Edit|Redact)Message|RemoveMember|AskAcknowledgement)$/;

export type Kept = Unsent & { seq: number; keptSince: number };

/** Identifies the message that a kept change creates or modifies. */
export type ProvisionalMark = Pick<Kept, 'room' | 'seq' | 'keptSince'>;

/** Returns the entry to keep for resending, or undefined if the ack is final or the method is not resent. */
export function toKept(sent: Unsent, commit?: CommitJson): Kept | undefined {
  if (!commit?.provisional || !RESENDABLE.test(sent.method)) return undefined;
  return { ...sent, seq: Number(commit.seq), keptSince: Date.now() };
}
