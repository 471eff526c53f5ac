// The bottom of the sidebar: pending items, the offer to enable notifications, and the user's menu.
import { effect, signal } from '@preact/signals';
import {
  Activity,
  BookText,
  Gavel,
  Handshake,
  Inbox,
  LogOut,
  Scale,
  Settings,
  SlidersHorizontal,
  UsersRound,
} from 'lucide';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { isForReader } from '../../model/sidebar.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { acts, contactAsks, waiting } from '../acts.ts';
import { canNotify, needsHomeScreen } from '../notify.ts';
import { organise } from '../organise/open.ts';
import { reachOf } from '../people.tsx';
import { prefer, preferences } from '../preferences.ts';
import { HomeScreenHint } from '../push/lazy.ts';
import { go, route } from '../route.ts';
import { hasContacts, hasRecord, isOfficer, isOperator, readRoles } from '../server.ts';
import { me, personOf, rooms, signOut, unsent } from '../session.ts';
import { StatusMenu } from '../status-menu.tsx';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';
import { IconButton } from './links.tsx';

/** Links to pending items. Operators and records officers get one link; other users get one per kind of request. */
export function Waiting(): VNode | null {
  if (isOfficer.value) {
    return waiting.value ? (
      <a class="waits" href="/waits" aria-current={route()[0] === 'waits' ? 'page' : undefined}>
        <Icon of={Inbox} size={16} /> <span class="name">{t('waits')}</span> <span class="badge">{waiting.value}</span>
      </a>
    ) : null;
  }
  return (
    <>
      {acts.value.length > 0 && (
        <a class="waits" href="/people">
          <Icon of={Scale} size={16} /> {t('acts-wait', { acts: acts.value.length })}
        </a>
      )}
      {contactAsks.value.length > 0 && (
        <a class="waits" href="/contacts">
          <Icon of={Handshake} size={16} /> {t('contacts-wait', { asks: contactAsks.value.length })}
        </a>
      )}
    </>
  );
}

/**
 * Notifications are offered once they are clearly useful: the user has sent a message, or has an unread DM or mention.
 */
const awaitsAnswers = signal(false);
effect(() => {
  if (unsent.value.length || rooms.value.some(isForReader)) awaitsAnswers.value = true;
});

export function AskToNotify(): VNode | null {
  const { notify, askedToNotify } = preferences.value;
  if (awaitsAnswers.value && needsHomeScreen && !askedToNotify) return <HomeScreenHint />;
  if (!awaitsAnswers.value || !canNotify || notify || askedToNotify || Notification.permission !== 'default')
    return null;
  const answer = async (wanted: boolean): Promise<void> => {
    // Record the offer first, because the user may never answer the browser's permission prompt.
    prefer({ askedToNotify: true });
    prefer({ notify: wanted && (await Notification.requestPermission()) === 'granted' });
  };
  return (
    <section class="ask" aria-label={t('notifications')}>
      <p>{t('ask-notify')}</p>
      <button type="button" class="link" onClick={() => void answer(true)}>
        {t('ask-notify-yes')}
      </button>
      <button type="button" class="link" onClick={() => void answer(false)}>
        {t('ask-notify-no')}
      </button>
    </section>
  );
}

export function Own(): VNode {
  return (
    <footer class="sidebar-foot">
      <Popup
        label={t('own-menu', { name: nameOf(personOf(me.value).value) })}
        class="own-button"
        isPlain
        button={
          <>
            <Avatar id={me.value} presence />
            <span class="name">
              <PersonName id={me.value} />
              <OwnStatus />
            </span>
          </>
        }
      >
        {close => <OwnMenu close={close} />}
      </Popup>
      <IconButton label={t('organise')} icon={SlidersHorizontal} onClick={() => organise({ kind: 'sidebar' })} />{' '}
    </footer>
  );
}

/** The user's status as other users see it. */
function OwnStatus(): VNode | null {
  const { word, until } = reachOf(personOf(me.value).value, undefined);
  if (!word) return null;
  return <small>{until ? t('until', { word: t(word), time: dayAndTimeOf(until) }) : t(word)}</small>;
}

function OwnMenu({ close }: { close: () => void }): VNode {
  useEffect(readRoles, []);
  const then = (act: () => void) => () => {
    close();
    act();
  };
  return (
    <>
      <StatusMenu close={close} />
      <hr />
      <MenuItem icon={<Icon of={Settings} size={16} />} onClick={then(() => go('/settings'))}>
        {t('settings')}
      </MenuItem>
      {isOfficer.value && (
        <MenuItem icon={<Icon of={Inbox} size={16} />} onClick={then(() => go('/waits'))}>
          {t('waits')}
        </MenuItem>
      )}
      {hasContacts.value && (
        <MenuItem icon={<Icon of={Handshake} size={16} />} onClick={then(() => go('/contacts'))}>
          {t('contacts')}
        </MenuItem>
      )}
      {hasRecord.value && (
        <MenuItem icon={<Icon of={Gavel} size={16} />} onClick={then(() => go('/record'))}>
          {t('record')}
        </MenuItem>
      )}
      {isOperator.value && (
        <>
          <MenuItem icon={<Icon of={Activity} size={16} />} onClick={then(() => go('/cluster'))}>
            {t('cluster')}
          </MenuItem>
          <MenuItem icon={<Icon of={UsersRound} size={16} />} onClick={then(() => go('/people'))}>
            {t('people')}
          </MenuItem>
          <MenuItem icon={<Icon of={BookText} size={16} />} onClick={then(() => go('/rules'))}>
            {t('rules')}
          </MenuItem>
        </>
      )}
      <MenuItem icon={<Icon of={LogOut} size={16} />} onClick={then(signOut)}>
        {t('sign-out')}
      </MenuItem>
    </>
  );
}
