// The start page of a user who has no rooms.
import type { VNode } from 'preact';
import { creating } from './creating.ts';
import { organise } from './organise/open.ts';
import { me, personOf } from './session.ts';
import { commandKey, isTouch } from './ui/keys.ts';
import { Empty } from './ui/states.tsx';
import { t } from './words.ts';

export function Welcome(): VNode {
  if (personOf(me.value).value?.zone === 'ZONE_OUTSIDE')
    return <Empty title={t('welcome')} text={t('welcome-guest')} />;
  return (
    <Empty title={t('welcome')} text={t('welcome-text')}>
      <div class="buttons">
        <a class="button primary" href="/browse">
          {t('browse')}
        </a>
        <button type="button" class="button" onClick={() => organise({ kind: 'new-message' })}>
          {t('write-somebody')}
        </button>
        <button type="button" class="button" onClick={() => (creating.value = true)}>
          {t('create-room')}
        </button>
      </div>
      {!isTouch() && <small>{t('welcome-keys', { jump: commandKey('K'), keys: commandKey('/') })}</small>}
    </Empty>
  );
}
