// Prevents duplicate room names in the client. The servers accept any name, since a refusal would reveal private rooms.
import { roomsBy } from './directory.ts';
import { rooms } from './session.ts';
import { refused } from './ui/form-dialog.tsx';

/** In an isolated office, the list of public rooms may never arrive. */
const PATIENCE_MS = 2000;

/** Throws if a public room or one of the user's rooms, other than `room`, has this name. */
export async function refuseTakenName(wanted: string, room?: string): Promise<void> {
  const late = new Promise<[]>(resolve => setTimeout(resolve, PATIENCE_MS, []));
  const others = await Promise.race([roomsBy('ROOM_FILTER_PUBLIC').catch(() => []), late]);
  const isTaken = [...rooms.peek(), ...others].some(
    ({ id, name = '', closed, archived }) =>
      id !== room && !closed && !archived && name.toLowerCase() === wanted.toLowerCase(),
  );
  if (isTaken) throw refused('room-name-taken');
}
