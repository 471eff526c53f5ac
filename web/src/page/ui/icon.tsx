// Renders a Lucide icon in the colour of the surrounding text.
import type { IconNode } from 'lucide';
import { h, type VNode } from 'preact';
import { useMemo } from 'preact/hooks';

export function Icon({ of, size = 18 }: { of: IconNode; size?: number }): VNode {
  // Preact skips an element that it has already rendered.
  return useMemo(
    () => (
      <svg
        class="icon"
        width={size}
        height={size}
        viewBox="0 0 24 24"
        fill="none"
        stroke="currentColor"
        stroke-width="1.9"
        stroke-linecap="round"
        stroke-linejoin="round"
        aria-hidden="true"
      >
        {of.map(([tag, attributes]) => h(tag, attributes))}
      </svg>
    ),
    [of, size],
  );
}
