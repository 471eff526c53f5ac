// Marks the user's own messages that have no off-site copy yet.
import { computed } from '@preact/signals';
import { Building2 } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Entry } from '../../model/timeline.ts';
import { provisional } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';

/** A message that becomes final within this time is never marked. */
const DELAY_MS = 3000;

const byMessage = computed(() => Map.groupBy(provisional.value, ({ room, seq }) => `${room}/${seq}`));

export function ProvisionalMark({ entry }: { entry: Entry }): VNode | null {
  const mark = byMessage.value.get(`${entry.event.room}/${entry.seq}`)?.[0];
  return mark ? <DelayedMark showAt={mark.keptSince + DELAY_MS} /> : null;
}

function DelayedMark({ showAt }: { showAt: number }): VNode | null {
  const [isShown, setShown] = useState(showAt <= Date.now());
  useEffect(() => {
    const timer = setTimeout(() => setShown(true), showAt - Date.now());
    return () => clearTimeout(timer);
  }, [showAt]);
  if (!isShown) return null;
  return (
    <small class="provisional" title={t('provisional-text')}>
      <Icon of={Building2} size={12} /> {t('provisional-mark')}
    </small>
  );
}
