import { signal } from '@preact/signals';
import { type Fault, Refused } from '../session/fault.ts';
import { showError } from './room/actions.ts';

const POLICY_REASONS = new Set(['KEPT_APART', 'CONTACT_NEEDED']);

/** The user whom the policy forbids the current user to contact. While set, a dialog explains why. */
export const blockedPerson = signal('');

export const isPolicyBlock = (fault: Fault): boolean => POLICY_REASONS.has(fault.reason);

/** Returns an error handler for requests that involve `person`. Policy refusals open the dialog. */
export function showErrorFor(person: string): (error: unknown) => void {
  return error => {
    if (error instanceof Refused && isPolicyBlock(error.fault)) blockedPerson.value = person;
    else showError(error);
  };
}
