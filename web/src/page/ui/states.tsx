// Placeholders for loading and empty states.
import type { ComponentChildren, VNode } from 'preact';
import { t } from '../words.ts';

/** Stays invisible for a moment, because most loads finish sooner. */
export function Loading(): VNode {
  return (
    <div class="state loading" role="status">
      <span class="spinner" />
      <span class="unseen">{t('loading')}</span>
    </div>
  );
}

interface EmptyProps {
  title: string;
  text?: string;
  action?: { label: string; path: string };
  children?: ComponentChildren;
}

export function Empty({ title, text, action, children }: EmptyProps): VNode {
  return (
    <div class="state">
      <h2>{title}</h2>
      {text && <p>{text}</p>}
      {action && (
        <a class="button" href={action.path}>
          {action.label}
        </a>
      )}
      {children}
    </div>
  );
}

/** Explains why content could not be loaded, and offers to load it again. */
export function Failed({ text, retry }: { text: string; retry: () => void }): VNode {
  return (
    <Empty title={t('cannot-show')} text={text}>
      <button type="button" class="button" onClick={retry}>
        {t('try-again')}
      </button>
    </Empty>
  );
}
