import { isDm, type Room } from '../shared/messages.ts';

/** Webhooks need feature level 4. DMs and branches have none. */
export const mayHaveHooks = (room: Room | undefined, level: number): boolean =>
  level >= 4 && room !== undefined && !isDm(room) && !room.origin;
