// The Web Push settings: the status in this browser, the user's subscribed browsers, and a setup hint for iOS.
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { dayWithin } from '../../model/time.ts';
import { needsHomeScreen } from '../notify.ts';
import { prefer } from '../preferences.ts';
import { tell } from '../room/actions.ts';
import { request } from '../session.ts';
import { say } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { devices, reconcile, registered, remove, state } from './subscription.ts';

export function PushSettings(): VNode {
  useEffect(() => void reconcile(), []);
  const test = (): void => void request('AccountService/TestPush', {}).then(() => say(t('push-test-sent')), tell);
  const isHint = needsHomeScreen && state.value !== 'no-worker';
  return (
    <>
      <p aria-live="polite">{isHint ? t('push-home-screen') : t('push-state', { state: state.value })}</p>
      {devices.value.length > 0 && (
        <ul class="lines" aria-label={t('push-devices')}>
          {devices.value.map(device => {
            const isOwn = device.credential === registered().credential;
            return (
              <li key={device.credential}>
                <div>
                  <strong>{device.label || device.service}</strong>
                  <small>
                    {isOwn && `${t('push-this-device')} · `}
                    {t('push-since', { day: dayWithin(Date.parse(device.created ?? '')) })}
                  </small>
                </div>
                <button
                  type="button"
                  class="link"
                  onClick={() => (isOwn ? prefer({ notify: false }) : void remove(device).catch(tell))}
                >
                  {t('push-remove')}
                </button>
              </li>
            );
          })}
        </ul>
      )}
      {devices.value.length > 0 && (
        <div class="buttons">
          <button type="button" class="button" onClick={test}>
            {t('push-test')}
          </button>
        </div>
      )}
    </>
  );
}

/** Shown instead of the one-time offer to enable notifications. */
export function HomeScreenHint(): VNode {
  return (
    <section class="ask" aria-label={t('notifications')}>
      <p>{t('push-home-screen')}</p>
      <button type="button" class="link" onClick={() => prefer({ askedToNotify: true })}>
        {t('push-understood')}
      </button>
    </section>
  );
}
