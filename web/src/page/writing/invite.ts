import { needsApproval, refusedAccess } from '../blocked.ts';
import { request } from '../session.ts';

/** Invites users one by one. If one needs approval, it offers to request it, and fails. */
export async function inviteAll(room: string, people: string[]): Promise<void> {
  for (const person of people) {
    await request('RoomService/InviteMember', { room, person }).catch(error => {
      if (needsApproval(error)) refusedAccess.value = { room, person };
      throw error;
    });
  }
}
