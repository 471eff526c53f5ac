// The call components of a room: the start button, and the card that invites members to join.
import './calls.css';
import { Video } from 'lucide';
import type { VNode } from 'preact';
import type { EventJson } from '../../shared/messages.ts';
import { isWritable } from '../room/actions.ts';
import { personOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { loadTranslations, t } from '../words.ts';
import { BlockedTab, join } from './join.tsx';
import { callSettings, startingCall } from './lazy.ts';
import { Ringing } from './ringing.tsx';
import { StartDialog } from './start-dialog.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

/** The maximum number of participants that a call card lists by name. */
const MAX_NAMES = 5;

export function CallButton({ room }: { room: string }): VNode {
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={t('call-start')}
      title={t('call-start')}
      onClick={() => (startingCall.value = room)}
    >
      <Icon of={Video} size={20} />
    </button>
  );
}

export function CallCard({ event, joined = [] }: { event: EventJson; joined: readonly string[] | undefined }): VNode {
  const names = joined.slice(0, MAX_NAMES).map(person => nameOf(personOf(person).value));
  return (
    <div class="call-card">
      <Icon of={Video} size={22} />
      <div>
        <strong>{t('call-at', { host: event.text?.split(/[/?#]/)[2] ?? '' })}</strong>
        {joined.length > 0 && (
          <span>{t('call-joined', { names: names.join(', '), more: joined.length - names.length })}</span>
        )}
        <small>{t('call-off-record')}</small>
      </div>
      {callSettings.value && isWritable(event.room) && (
        <button type="button" class="button primary" tabIndex={-1} onClick={() => void join(event)}>
          {t('call-join')}
        </button>
      )}
    </div>
  );
}

export function CallOverlays(): VNode {
  return (
    <>
      {startingCall.value && <StartDialog room={startingCall.value} />}
      <Ringing />
      <BlockedTab />
    </>
  );
}
