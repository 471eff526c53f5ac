import type { ScopedRoomJson } from '../../gen/hansard/v1/audit_pb.ts';
import { personOf } from '../session.ts';
import { nameOf } from '../ui/name.ts';

/** Returns a conversation's name for a non-member: the room's name, or the names of a DM's two members. */
export function conversationName({ name, pair = [] }: ScopedRoomJson): string {
  return name || pair.map(id => nameOf(personOf(id).value)).join(', ');
}
