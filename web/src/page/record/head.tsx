import type { ComponentChildren, VNode } from 'preact';

/** A page's description, with its actions beside it. */
export function Head({ text, children }: { text: string; children?: ComponentChildren }): VNode {
  return (
    <div class="beside spread">
      <p class="quiet">{text}</p>
      {children}
    </div>
  );
}
