// Prevents duplicate room names in the client. The servers accept any name, since a refusal would reveal private rooms.
import { roomsBy } from './directory.ts';
import { rooms } from './session.ts';
import { validationError } from './ui/form-dialog.tsx';

/** How long to wait for the list of public rooms, which may never arrive in an isolated office. */
const TIMEOUT_MS = 2000;

/** Throws if a public room or one of the user's rooms, other than `room`, has this name. */
export async function refuseTakenName(newName: string, room?: string): Promise<void> {
  const timeout = new Promise<[]>(resolve => setTimeout(resolve, TIMEOUT_MS, []));
  const others = await Promise.race([roomsBy('ROOM_FILTER_PUBLIC').catch(() => []), timeout]);
  const isTaken = [...rooms.peek(), ...others].some(
    ({ id, name = '', closed, archived }) =>
      id !== room && !closed && !archived && name.toLowerCase() === newName.toLowerCase(),
  );
  if (isTaken) throw validationError('room-name-taken');
}
