import { signal } from '@preact/signals';

/** Whether the keyboard shortcuts dialog is open. */
export const shortcuts = signal(false);
