import { signal } from '@preact/signals';
import { type Fault, Refused } from '../session/fault.ts';
import { tell } from './room/actions.ts';

const RULES = new Set(['KEPT_APART', 'CONTACT_NEEDED']);

/** The user whom the policy forbids the current user to contact. While set, a dialog explains why. */
export const parted = signal('');

export const isParting = (fault: Fault): boolean => RULES.has(fault.reason);

/** Returns an error handler for requests that involve `person`. Policy refusals open the dialog. */
export function tellOf(person: string): (error: unknown) => void {
  return error => {
    if (error instanceof Refused && isParting(error.fault)) parted.value = person;
    else tell(error);
  };
}
