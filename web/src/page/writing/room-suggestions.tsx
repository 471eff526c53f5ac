// Room suggestions and links for `#`.

import type { RoomJson } from '../../gen/hansard/v1/room_pb.ts';
import { fold } from '../../model/find.ts';
import { completes, type MentionTarget } from '../../model/mentions.ts';
import { isInCode } from '../../model/text.ts';
import { publicRooms } from '../directory.ts';
import type { Suggestion } from '../room/completion.tsx';
import { RoomIcon, roomsByTitle } from '../room/title.tsx';
import { roomOf } from '../session.ts';
import { stripBidi } from '../ui/name.ts';

const MAX_OFFERED = 7;
/** Matches a partial room name. `# ` starts a heading and `#4` is a number, so neither matches. */
const PARTIAL_NAME = /(?<![^\s(])#(?!\s|\d+$)([^#\n]{0,80})$/;

let knownPublic: RoomJson[] = [];

/** Returns the user's own rooms, followed by the public rooms loaded so far. */
export function linkableRooms(): MentionTarget[] {
  const all = [...roomsByTitle.peek(), ...knownPublic.filter(({ id = '' }) => !roomOf(id).peek())];
  return all.flatMap(({ id = '', name, archived }) => (name && !archived ? { id, name: stripBidi(name) } : []));
}

/** `onMore` is called when more rooms have been loaded. */
export function roomSuggestions(before: string, onMore: () => void): Suggestion[] {
  if (!before.includes('#')) return [];
  publicRooms().then(
    found => {
      if (found === knownPublic) return;
      knownPublic = found;
      onMore();
    },
    () => undefined,
  );
  const [, typed] = PARTIAL_NAME.exec(before) ?? [];
  if (typed === undefined || isInCode(before)) return [];
  const all = linkableRooms();
  // The name is complete, so close the list and let Enter send the message.
  if (all.some(({ name }) => name.toLowerCase() === typed.trim().toLowerCase())) return [];
  const begins = ({ name }: MentionTarget): number => Number(fold(name).startsWith(fold(typed)));
  return all
    .filter(({ name }) => completes(name, typed))
    .sort((a, b) => begins(b) - begins(a))
    .slice(0, MAX_OFFERED)
    .map(({ id, name }) => ({
      key: id,
      text: `#${name}`,
      from: before.length - typed.length - 1,
      content: (
        <>
          <RoomIcon room={roomOf(id).peek() ?? { peer: '', visibility: 'VISIBILITY_PUBLIC' }} />
          <span class="name">{name}</span>
        </>
      ),
    }));
}
