// A long text shows its beginning until the reader asks for all of it.

import { ChevronDown, ChevronUp } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Entry } from '../../model/timeline.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { requestAt } from './requests.ts';

/** Well above the height of what is folded, so that the button never hides a mere line or two. */
const TALL_PX = 440;
/** Shorter texts are not even measured. */
const LONG = { characters: 500, lines: 10 };

/** A row leaves the page when it is scrolled out of sight, and comes back as it was. */
const unfolded = new WeakMap<Entry['event'], boolean>();

/** Nobody is asked to confirm a text of which a part is hidden. */
export const mayFold = (entry: Entry): boolean =>
  (entry.text.length > LONG.characters || entry.text.split('\n').length > LONG.lines) && !requestAt(entry);

interface Props {
  entry: Entry;
  /** What a search has found may stand anywhere in it. */
  isSought: boolean;
  children: ComponentChildren;
}

export function Fold({ entry, isSought, children }: Props): VNode {
  const whole = useRef<HTMLDivElement>(null);
  const [isTall, setTall] = useState(false);
  const [isOpen, setOpen] = useState(isSought || (unfolded.get(entry.event) ?? false));
  unfolded.set(entry.event, isOpen);
  useLayoutEffect(() => {
    const measure = (): void => setTall((whole.current?.offsetHeight ?? 0) > TALL_PX);
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(whole.current as Element);
    measure();
    return () => observer.disconnect();
  }, []);
  const revealFocus = ({ target, currentTarget }: FocusEvent): void => {
    const { bottom } = (currentTarget as Element).getBoundingClientRect();
    if ((target as Element).getBoundingClientRect().top > bottom) setOpen(true);
  };
  return (
    <>
      <div class={isTall && !isOpen ? 'text-folded' : undefined} onFocusCapture={revealFocus}>
        <div ref={whole} class="text-whole">
          {children}
        </div>
      </div>
      {isTall && (
        <button
          type="button"
          class="link text-toggle"
          tabIndex={-1}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon of={isOpen ? ChevronUp : ChevronDown} size={16} /> {t(isOpen ? 'text-fold' : 'text-unfold')}
        </button>
      )}
    </>
  );
}
