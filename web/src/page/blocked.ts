import { signal } from '@preact/signals';
import { type Fault, Refused } from '../session/fault.ts';
import { showError } from './room/actions.ts';
import { level } from './session.ts';

const POLICY_REASONS = new Set(['KEPT_APART', 'CONTACT_NEEDED']);

/** The user whom the policy forbids the current user to contact. While set, a dialog explains why. */
export const blockedPerson = signal('');

export const isPolicyBlock = (fault: Fault): boolean => POLICY_REASONS.has(fault.reason);

export interface RoomAccess {
  room: string;
  person: string;
}

/** An invitation to a room that needs approval. While set, a dialog offers to request it. */
export const refusedAccess = signal<RoomAccess | undefined>(undefined);

/** Whether a refused invitation to a room can be submitted for approval. */
export const needsApproval = (error: unknown): boolean =>
  error instanceof Refused && error.fault.reason === 'CONTACT_NEEDED' && level.value >= 5;

/** Returns an error handler for contacting `person`, or inviting them to `room`. Policy refusals open a dialog. */
export function showErrorFor(person: string, room = ''): (error: unknown) => void {
  return error => {
    if (room && needsApproval(error)) refusedAccess.value = { room, person };
    else if (error instanceof Refused && isPolicyBlock(error.fault)) blockedPerson.value = person;
    else showError(error);
  };
}
