// The servers take any name, as they can't tell of private rooms. The page keeps people from making two that look the same.
import { roomsBy } from './directory.ts';
import { rooms } from './session.ts';
import { refused } from './ui/form-dialog.tsx';

/** In an office that is cut off, the list of public rooms may not come. */
const PATIENCE_MS = 2000;

/** Throws if a public room or one of the reader's own has this name, other than `room` itself. */
export async function refuseTakenName(wanted: string, room?: string): Promise<void> {
  const late = new Promise<[]>(resolve => setTimeout(resolve, PATIENCE_MS, []));
  const others = await Promise.race([roomsBy('ROOM_FILTER_PUBLIC').catch(() => []), late]);
  const isTaken = [...rooms.peek(), ...others].some(
    ({ id, name = '', closed, archived }) =>
      id !== room && !closed && !archived && name.toLowerCase() === wanted.toLowerCase(),
  );
  if (isTaken) throw refused('room-name-taken');
}
