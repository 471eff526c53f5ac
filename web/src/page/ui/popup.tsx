// A button that opens a native popover, which is placed where there is space.
import type { ComponentChildren, VNode } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { closeOnBack } from '../route.ts';
import { focusNext, isNarrow, isTouch } from './keys.ts';

interface Props {
  /** The button's accessible name and tooltip. */
  label: string;
  button: ComponentChildren;
  class?: string;
  /** The button's content is descriptive, so it needs no `aria-label`. */
  isPlain?: boolean;
  /** The button is in a toolbar that is a single tab stop. */
  inTools?: boolean;
  /** In a menu, the arrow keys move between items. */
  role?: 'menu' | 'dialog';
  children: (close: () => void) => ComponentChildren;
}

export function Popup({
  label,
  button,
  role = 'menu',
  children,
  inTools,
  isPlain,
  class: kind = 'icon-button',
}: Props): VNode {
  const id = useId();
  const opener = useRef<HTMLButtonElement>(null);
  const popover = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);
  const close = (): void => popover.current?.hidePopover();
  useLayoutEffect(() => (isOpen && (isNarrow() || isTouch()) ? closeOnBack(close) : undefined), [isOpen]);

  const toggled = (event: ToggleEvent): void => {
    const opens = event.newState === 'open';
    if (opens) requestAnimationFrame(() => show(opener.current, popover.current));
    setOpen(opens);
  };
  const key = (event: KeyboardEvent): void => {
    if (role === 'menu') focusNext(event, popover.current, '[role=menuitem], [role=menuitemradio]');
  };

  return (
    <>
      <button
        ref={opener}
        type="button"
        class={kind}
        aria-label={isPlain ? undefined : label}
        title={label}
        aria-haspopup={role}
        aria-expanded={isOpen}
        popovertarget={id}
        tabIndex={inTools ? -1 : undefined}
      >
        {button}
      </button>
      {/* biome-ignore lint/a11y: the role is set from a prop, which the linter cannot see */}
      <div
        ref={popover}
        id={id}
        class={`popup ${role}`}
        popover="auto"
        role={role}
        aria-label={label}
        onToggle={toggled}
        onKeyDown={key}
      >
        {isOpen && children(close)}
      </div>
    </>
  );
}

const MARGIN = 8;

function show(opener: HTMLElement | null, popover: HTMLElement | null): void {
  if (!opener || !popover) return;
  const near = opener.getBoundingClientRect();
  const { offsetWidth: width, offsetHeight: height } = popover;
  const isBelow = near.bottom + height + MARGIN < innerHeight || near.top < innerHeight / 3;
  const left = near.left + width + MARGIN < innerWidth ? near.left : near.right - width;
  const onScreen = (offset: number): string => `${Math.max(MARGIN, Math.min(offset, innerHeight - height - MARGIN))}px`;
  popover.style.top = isBelow ? onScreen(near.bottom + 4) : 'auto';
  popover.style.bottom = isBelow ? 'auto' : onScreen(innerHeight - near.top + 4);
  popover.style.left = `${Math.max(MARGIN, Math.min(left, innerWidth - width - MARGIN))}px`;
  popover.classList.add('placed');
  popover.querySelector<HTMLElement>('[autofocus], [role=menuitem], [role=menuitemradio], input, button')?.focus();
}

export function MenuItem(props: {
  icon?: ComponentChildren;
  danger?: boolean;
  onClick: () => void;
  children: ComponentChildren;
}): VNode {
  return (
    <button
      type="button"
      role="menuitem"
      tabIndex={-1}
      class={props.danger ? 'item danger' : 'item'}
      onClick={props.onClick}
    >
      {props.icon}
      {props.children}
    </button>
  );
}
