import { ArrowDown, ArrowUp } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ListedSection } from '../../model/sidebar.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';

/** A room's row counts as out of view if no more than this much of it is visible. */
const EDGE_PX = 8;

/**
 * Shows the number of unread rooms above and below the visible part. A click scrolls to the nearest, preferring rooms
 * with DMs or mentions.
 */
export function OutOfSight({
  nav,
  sections,
}: {
  nav: { current: HTMLElement | null };
  sections: ListedSection[];
}): VNode {
  const [[above, below], setHidden] = useState<[Element[], Element[]]>([[], []]);
  useEffect(() => {
    const list = nav.current as HTMLElement;
    const update = (): void => {
      const { top, bottom } = list.getBoundingClientRect();
      const links = [...list.querySelectorAll('.room-link.unread')];
      setHidden([
        links.filter(link => link.getBoundingClientRect().bottom < top + EDGE_PX).reverse(),
        links.filter(link => link.getBoundingClientRect().top > bottom - EDGE_PX),
      ]);
    };
    // The observer also fires once initially.
    const resized = new ResizeObserver(update);
    resized.observe(list);
    list.addEventListener('scroll', update, { passive: true });
    return () => {
      resized.disconnect();
      list.removeEventListener('scroll', update);
    };
  }, [sections]);
  // Keep the rooms in place under the pointer when the top row appears or disappears.
  const offset = useRef(0);
  useLayoutEffect(() => {
    const list = nav.current;
    if (!list || list.offsetTop === offset.current) return;
    list.scrollTop += list.offsetTop - offset.current;
    offset.current = list.offsetTop;
  }, [above.length > 0]);
  const button = (links: Element[], place: string, icon: typeof ArrowUp): VNode | undefined => {
    const own = links.filter(link => link.querySelector('.badge:not(.quiet)'));
    const next = own[0] ?? links[0];
    return (
      next && (
        <button type="button" class={`out-of-sight ${place}`} onClick={() => next.scrollIntoView({ block: 'center' })}>
          <Icon of={icon} size={14} /> {t('more-unread', { rooms: links.length, own: own.length })}
        </button>
      )
    );
  };
  return (
    <>
      {button(above, 'above', ArrowUp)}
      {button(below, 'below', ArrowDown)}
    </>
  );
}
