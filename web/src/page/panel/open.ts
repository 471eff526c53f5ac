// What stands beside the room: one thing at a time.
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

/** On a phone there is no room for both. */
export const coversRoom = (): boolean => panel.value !== undefined && isNarrow();
