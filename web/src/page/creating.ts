import { signal } from '@preact/signals';

/** Whether the dialog for a new room is open. */
export const creating = signal(false);
