import { needsApproval, refusedAccess } from '../blocked.ts';
import { request } from '../session.ts';

/** Invites users one by one. At the first who needs approval, it offers to request that, and returns false. */
export async function inviteAll(room: string, people: string[]): Promise<boolean> {
  for (const person of people) {
    try {
      await request('RoomService/InviteMember', { room, person });
    } catch (error) {
      if (!needsApproval(error)) throw error;
      refusedAccess.value = { room, person };
      return false;
    }
  }
  return true;
}
