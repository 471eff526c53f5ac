import type { VNode } from 'preact';
import { t } from '../words.ts';
import { showToast } from './toast.tsx';

/** Shows a secret that cannot be retrieved later. */
export function OnceShown({ text, hint }: { text: string; hint: string }): VNode {
  const copy = (): void => {
    navigator.clipboard?.writeText(text).then(
      () => showToast(t('copied')),
      () => undefined,
    );
  };
  return (
    <div class="fields">
      <p>{hint}</p>
      <input readonly value={text} aria-label={hint} onFocus={event => event.currentTarget.select()} />
      <footer>
        <button type="button" class="button primary" onClick={copy}>
          {t('copy')}
        </button>
      </footer>
    </div>
  );
}
