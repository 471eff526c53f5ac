import type { VNode } from 'preact';

export function Logo(): VNode {
  return (
    <svg class="logo" width="40" height="40" viewBox="0 0 32 32" aria-hidden="true">
      <rect width="32" height="32" rx="8" />
      <path d="M9 8v16M23 8v16M9 16h14" />
    </svg>
  );
}
