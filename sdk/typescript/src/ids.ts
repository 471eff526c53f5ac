// Ids and seqs.
import { HansardError } from './errors.js';

/** A position in a room. The SDK returns `bigint`, and also accepts a whole `number`. */
export type Seq = bigint | number;

/** Returns a random request id. Store it before a write if you need to repeat that write after a restart. */
export function newRequestId(): string {
  return hex(crypto.getRandomValues(new Uint8Array(16)));
}

/** Returns the request id of a bot's reply number `n`, from 0, to a message. All Hansard SDKs derive the same id. */
export async function replyId(room: string, seq: Seq, n: number): Promise<string> {
  const name = `hansard.reply.v1:${parseRoom(room)}:${parseSeq(seq)}:${n}`;
  return hex(new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(name)), 0, 16));
}

/** Converts a room id to the form that routers use in their frames. */
export function parseRoom(room: string): string {
  if (typeof room === 'string' && /^([0-9a-f]{32}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i.test(room)) {
    return room.replaceAll('-', '').toLowerCase();
  }
  const advice = 'pass a string of 32 hexadecimal digits, such as the `id` of the room that findRoom returns';
  throw new HansardError('invalid', `"${room}" is not a room id: ${advice}`);
}

export function parseSeq(seq: Seq): bigint {
  if ((typeof seq === 'bigint' || Number.isSafeInteger(seq)) && seq >= 0 && seq < 2n ** 64n) return BigInt(seq);
  throw new HansardError('invalid', `"${seq}" is not a seq: pass a whole number from 0`);
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');
}
