import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { diffLines } from '../../model/diff.ts';
import { t } from '../words.ts';

const CONTEXT_LINES = 3;

/** Shows a policy with line numbers, which error messages refer to. Differences from the active policy are marked. */
export function Changes({ before, after }: { before: string; after: string }): VNode | null {
  const lines = useMemo(() => diffLines(before.trimEnd(), after.trimEnd()), [before, after]);
  if (!after.trim()) return null;
  const changed = lines.flatMap((line, at) => (line.in === 'both' ? [] : at));
  const isShown = (at: number): boolean =>
    !changed.length || changed.some(other => Math.abs(other - at) <= CONTEXT_LINES);
  return (
    <>
      {changed.length > 0 && <p class="quiet">{t('rules-changes')}</p>}
      {/* A scrollable region must be focusable. */}
      <section class="lines-of-book" tabIndex={0} aria-label={t('rules-book')}>
        <ol>
          {lines.map(
            (line, at) =>
              (isShown(at) || (at > 0 && isShown(at - 1))) && (
                <li key={`${line.in}${line.number}`} class={isShown(at) ? line.in : 'skipped'}>
                  {isShown(at) ? (
                    <>
                      <span class="number" aria-hidden="true">
                        {line.number}
                      </span>
                      {line.in !== 'both' && <span class="unseen">{t('rules-line', { in: line.in })}</span>}
                      <code>{line.text}</code>
                    </>
                  ) : (
                    '⋯'
                  )}
                </li>
              ),
          )}
        </ol>
      </section>
    </>
  );
}
