// Code blocks: syntax highlighting, once the grammars have loaded, and a copy button.

import { signal } from '@preact/signals';
import { Copy } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { Icon } from '../ui/icon.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

const highlighter = signal<typeof import('./highlight.tsx') | undefined>(undefined);

export function Coloured({ text, language }: { text: string; language: string }): VNode {
  useEffect(() => {
    // If loading fails, the code is shown without highlighting.
    if (language)
      import('./highlight.tsx').then(
        loaded => (highlighter.value = loaded),
        () => undefined,
      );
  }, [language]);
  const loaded = highlighter.value;
  return <>{useMemo(() => loaded?.highlight(text, language) ?? text, [loaded, text, language])}</>;
}

export function CopyCode({ text }: { text: string }): VNode {
  const copy = async ({ currentTarget }: MouseEvent): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      showToast(t('code-copied'));
    } catch {
      // Without HTTPS there is no Clipboard API, but a page may still copy the selection.
      getSelection()?.selectAllChildren((currentTarget as Element).previousElementSibling as Element);
      showToast(t(document.execCommand('copy') ? 'code-copied' : 'code-selected'));
    }
  };
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={t('copy-code')}
      title={t('copy-code')}
      onClick={event => void copy(event)}
    >
      <Icon of={Copy} size={16} />
    </button>
  );
}
