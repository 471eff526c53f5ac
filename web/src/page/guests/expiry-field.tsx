// The last day of a guest's account, within the policy's limit. `expiryIn` reads it from the form.
import type { VNode } from 'preact';
import { clusterNow } from '../../shared/clock.ts';
import { t } from '../words.ts';

/** Returns the local day that is `days` ahead, in the format of a date input. */
function dayAhead(days: number): string {
  const now = new Date(clusterNow());
  return new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate() + days)).toISOString().slice(0, 10);
}

export function ExpiryField({ days, maxDays }: { days: number; maxDays: number }): VNode {
  return (
    <label>
      {t('guest-last-day')}
      <input
        name="until"
        type="date"
        required
        min={dayAhead(0)}
        max={dayAhead(maxDays)}
        defaultValue={dayAhead(Math.min(days, maxDays))}
      />
      <small>{t('guest-last-day-text', { days: maxDays })}</small>
    </label>
  );
}
