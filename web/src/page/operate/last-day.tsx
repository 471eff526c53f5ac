// A field for an expiry date. The chosen day is inclusive.
import type { VNode } from 'preact';
import { clusterNow } from '../../shared/clock.ts';

/** Formats a time for a date input. Returns an empty string for an invalid time. */
function dayIn(time: number): string {
  const date = new Date(time);
  if (Number.isNaN(time)) return '';
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(part => String(part).padStart(2, '0')).join('-');
}

/** Returns the end of the day in the form's `until` field, or undefined if the field is empty. */
export function expiryIn(form: FormData): string | undefined {
  if (!form.get('until')) return undefined;
  const end = new Date(`${form.get('until')}T00:00`);
  end.setDate(end.getDate() + 1);
  return end.toISOString();
}

interface Props {
  label: string;
  hint?: string;
  ends: string | undefined;
  required?: boolean;
}

export function LastDay({ label, hint, ends = '', required = false }: Props): VNode {
  const last = dayIn(Date.parse(ends) - 1);
  return (
    <label>
      {label}
      <input name="until" type="date" required={required} min={dayIn(clusterNow())} defaultValue={last} />
      {hint && <small>{hint}</small>}
    </label>
  );
}
