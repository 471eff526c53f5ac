// Creates a guest, and adds them to a room. Every step can be repeated, so a refused form can be submitted again.
import type { CreateGuestResponseJson } from '../../gen/hansard/v1/guest_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { Refused } from '../../session/fault.ts';
import { request } from '../session.ts';
import { t } from '../words.ts';
import { hasEnded, readGuest } from './sponsored.ts';

/** The refusals whose general text would not tell a sponsor what to do. */
const EXPLAINED = ['KEPT_APART', 'NOT_ALLOWED', 'TOO_MANY'];

export interface NewGuest {
  name: string;
  email: string;
  organisation: string;
  ends: string;
}

export interface AddedGuest {
  guest: PersonJson;
  /** The guest is not in the room yet, because the policy requires approval. */
  needsApproval: boolean;
}

export async function addGuest(room: string, fields: NewGuest): Promise<AddedGuest> {
  try {
    const guest = await createGuest(fields);
    return { guest, needsApproval: !(await invite(room, guest)) };
  } catch (error) {
    if (!(error instanceof Refused && EXPLAINED.includes(error.fault.reason))) throw error;
    const { code, reason, note = '' } = error.fault;
    throw new Refused({ code, reason: '', message: `${t('guest-refused', { reason })} ${note}`.trim() });
  }
}

/** The sponsor may have invited this guest before. That account is then extended if necessary, but never shortened. */
async function createGuest(fields: NewGuest): Promise<PersonJson> {
  const { person = {} } = await request<CreateGuestResponseJson>('GuestService/CreateGuest', fields);
  const guest = (await readGuest(person.id))?.person ?? person;
  if (hasEnded(guest) || Date.parse(guest.ends ?? '') < Date.parse(fields.ends))
    await request('GuestService/SetGuestEnd', { person: guest.id, ends: fields.ends });
  return guest;
}

/** Returns false if the policy requires approval. */
async function invite(room: string, guest: PersonJson): Promise<boolean> {
  try {
    await request('RoomService/InviteMember', { room, person: guest.id, role: 'ROLE_GUEST' });
    return true;
  } catch (error) {
    const reason = error instanceof Refused && error.fault.reason;
    if (reason !== 'CONTACT_NEEDED' && reason !== 'ALREADY_MEMBER') throw error;
    return reason === 'ALREADY_MEMBER';
  }
}
