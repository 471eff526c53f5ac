import { signal } from '@preact/signals';

/** The list from which the user opened a room, such as search results. The back button returns there. */
export const cameFrom = signal<{ room: string; address: string } | undefined>(undefined);
