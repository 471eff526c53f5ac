// Tracks which sidebar dialog is open. The dialogs are loaded on first use.
import { signal } from '@preact/signals';
import { moveRooms } from '../../model/sidebar.ts';
import { preferences, setPreferences } from '../preferences.ts';

export interface Point {
  x: number;
  y: number;
}

export type Organising =
  | { kind: 'new-message'; people?: string[] }
  | { kind: 'sidebar' }
  | { kind: 'room'; id: string; at: Point }
  /** Without `id`, creates a new section, optionally containing `room`. */
  | { kind: 'section'; id?: string; room?: string };

export const organising = signal<Organising | undefined>(undefined);

export function organise(what: Organising): void {
  organising.value = what;
}

export function closeDialog(): void {
  organising.value = undefined;
}

export function moveRoom(room: string, section: string): void {
  setPreferences(moveRooms(preferences.peek(), [room], section));
}
