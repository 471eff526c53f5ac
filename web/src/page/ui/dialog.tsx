import { signal } from '@preact/signals';
import { X } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { closeOnBack } from '../route.ts';
import { t } from '../words.ts';
import { Icon } from './icon.tsx';
import { isNarrow, isTouch } from './keys.ts';

interface Props {
  title: string;
  class?: string;
  /** Omits the visible heading, for example when a search field explains the dialog. */
  bare?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

export const openDialogs = signal(0);

/** A native modal dialog. It traps the focus, and Escape closes it. */
export function Dialog({ title, bare, onClose, children, class: kind = '' }: Props): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const shown = dialog.current;
    const before = document.activeElement as HTMLElement | null;
    shown?.showModal();
    openDialogs.value++;
    return () => {
      openDialogs.value--;
      shown?.close();
      before?.focus?.();
    };
  }, []);
  // A dialog that fills the window looks like a page of its own, also on a desktop.
  const isLikePage = isNarrow() || isTouch() || kind.split(' ').includes('large');
  useLayoutEffect(() => (isLikePage ? closeOnBack(() => dialog.current?.close()) : undefined), []);
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Escape closes it
    <dialog
      ref={dialog}
      class={kind}
      aria-label={title}
      // A dialog that was replaced by another must not close its replacement.
      onClose={event => event.currentTarget.isConnected && onClose()}
      onClick={event => event.target === event.currentTarget && onClose()}
    >
      <div class="dialog-box">
        {!bare && (
          <header>
            <h2>{title}</h2>
            <button type="button" class="icon-button" aria-label={t('close')} onClick={onClose}>
              <Icon of={X} />
            </button>
          </header>
        )}
        {children}
      </div>
    </dialog>
  );
}
