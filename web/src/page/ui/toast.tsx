// A short status message that disappears by itself.
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

const SHOWN_MS = 5000;
const said = signal('');
let end: ReturnType<typeof setTimeout>;

export function say(text: string): void {
  clearTimeout(end);
  said.value = text;
  end = setTimeout(() => {
    said.value = '';
  }, SHOWN_MS);
}

export function Toast(): VNode {
  return (
    <div class="toast" role="status">
      {said.value && <p>{said.value}</p>}
    </div>
  );
}
