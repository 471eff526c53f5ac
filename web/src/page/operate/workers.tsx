// Lists the background workers with their last progress, and the expected workers that are missing.
import type { VNode } from 'preact';
import { dayAndTimeOf } from '../../model/time.ts';
import type { WorkerKind, WorkerState } from '../../model/workers.ts';
import { canSearch, mostBytes } from '../server.ts';
import { t } from '../words.ts';

/** Returns the kinds of workers that this cluster should have, but of which none has reported. */
export function missingOf(workers: readonly WorkerState[]): WorkerKind[] {
  const expected: WorkerKind[] = ['backup'];
  if (mostBytes.value) expected.push('scan');
  if (canSearch.value) expected.push('search');
  return expected.filter(kind => !workers.some(worker => worker.kind === kind));
}

export function Workers({ workers }: { workers: readonly WorkerState[] }): VNode {
  const missing = missingOf(workers);
  return (
    <section>
      <h2>{t('workers')}</h2>
      <ul class="lines">
        {workers.map(({ name, kind, standsSince, moved }) => (
          <li key={name}>
            <span class={standsSince ? 'dot gone' : 'dot available'} />
            <div>
              <strong>{t('worker', { kind, name })}</strong>
              {kind !== 'other' && name !== kind && <span class="tag">{name}</span>}
              <small>
                {standsSince
                  ? t('worker-stands', { time: dayAndTimeOf(standsSince) })
                  : t('worker-moved', { kind, time: dayAndTimeOf(moved) })}
              </small>
            </div>
          </li>
        ))}
        {missing.map(kind => (
          <li key={kind}>
            <span class="dot away" />
            <div>
              <strong>{t('worker', { kind, name: '' })}</strong>
              <small>{t('worker-missing', { kind })}</small>
            </div>
          </li>
        ))}
      </ul>
    </section>
  );
}
