// Collapses a long text to its start until the user expands it.

import { ChevronDown, ChevronUp } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Entry } from '../../model/timeline.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { requestAt } from './requests.ts';

/**
 * Only taller texts are collapsed. It is well above the collapsed height, so the button never hides just a line or two.
 */
const TALL_PX = 440;
/** Texts within both limits are never collapsed, so their height is not measured. */
const LONG = { characters: 500, lines: 10 };

/** Whether each message is expanded. It is kept here, because a row is unmounted when it is scrolled out of view. */
const unfolded = new WeakMap<Entry['event'], boolean>();

/** A message that requests a read confirmation is never collapsed. */
export const mayFold = (entry: Entry): boolean =>
  (entry.text.length > LONG.characters || entry.text.split('\n').length > LONG.lines) && !requestAt(entry);

interface Props {
  entry: Entry;
  /** A linked message starts expanded, because a search hit may be anywhere in it. */
  isTarget: boolean;
  children: ComponentChildren;
}

export function Fold({ entry, isTarget, children }: Props): VNode {
  const content = useRef<HTMLDivElement>(null);
  const [isTall, setTall] = useState(false);
  const [isOpen, setOpen] = useState(isTarget || (unfolded.get(entry.event) ?? false));
  unfolded.set(entry.event, isOpen);
  useLayoutEffect(() => {
    const measure = (): void => setTall((content.current?.offsetHeight ?? 0) > TALL_PX);
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(content.current as Element);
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
        <div ref={content} class="text-whole">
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
