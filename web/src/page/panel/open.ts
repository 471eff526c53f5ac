// Tracks which side panel is open. There is at most one.
import { signal } from '@preact/signals';
import { isNarrow } from '../ui/keys.ts';

export type Panel =
  | { kind: 'details' }
  | { kind: 'versions'; seq: number }
  | { kind: 'thread'; seq: number }
  | { kind: 'pins' }
  | { kind: 'files' }
  | { kind: 'person'; id: string };

export const panel = signal<Panel | undefined>(undefined);

/** Whether the panel covers the room, as it does on narrow screens. */
export const coversRoom = (): boolean => panel.value !== undefined && isNarrow();
