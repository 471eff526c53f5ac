// Whether the user can see a message list. `root` is the seq of a thread's root message, or 0 for the room.
import { isIdle, isPresent } from '../activity.ts';
import { coversRoom } from '../panel/open.ts';
import { openDialogs } from '../ui/dialog.tsx';

/** A component that calls this renders again when the user returns, or when what covers the list closes. */
export const isUnattended = (root: number): boolean => isIdle.value || openDialogs.value > 0 || (!root && coversRoom());

export const canSeeMessages = (root: number): boolean => isPresent() && !isUnattended(root);
