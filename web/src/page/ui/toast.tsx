// A short status message that disappears by itself.
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

const SHOWN_MS = 5000;
const message = signal('');
let timer: ReturnType<typeof setTimeout>;

export function showToast(text: string): void {
  clearTimeout(timer);
  message.value = text;
  timer = setTimeout(() => {
    message.value = '';
  }, SHOWN_MS);
}

export function Toast(): VNode {
  return (
    <div class="toast" role="status">
      {message.value && <p>{message.value}</p>}
    </div>
  );
}
