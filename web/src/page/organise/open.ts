// Which of the sidebar's dialogs is open. They are loaded when one is first wanted.
import { signal } from '@preact/signals';
import { moved } from '../../model/sidebar.ts';
import { prefer, preferences } from '../preferences.ts';

export interface Point {
  x: number;
  y: number;
}

export type Organising =
  | { kind: 'new-message'; people?: string[] }
  | { kind: 'sidebar' }
  | { kind: 'room'; id: string; at: Point }
  /** Without an id it is a new section, which may begin with a room. */
  | { kind: 'section'; id?: string; room?: string };

export const organising = signal<Organising | undefined>(undefined);

export function organise(what: Organising): void {
  organising.value = what;
}

export function closeDialog(): void {
  organising.value = undefined;
}

export function moveRoom(room: string, section: string): void {
  prefer(moved(preferences.peek(), [room], section));
}
