// The page with the user's saved messages from all rooms, and the dialog for setting a reminder.
import { AlarmClock, AlarmClockOff, BookmarkX } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { dayAndTimeOf, timeOf } from '../model/time.ts';
import { clusterNow } from '../shared/clock.ts';
import { Excerpt } from './panel/excerpt.tsx';
import { showError } from './room/actions.ts';
import { messageOf } from './room/open-room.ts';
import { titleOf } from './room/title.tsx';
import {
  due,
  keyOf,
  type Place,
  readSaved,
  reminding,
  type Saved,
  save,
  saved,
  savedAt,
  savedFault,
  unsave,
} from './saved.ts';
import { account } from './server.ts';
import { roomOf, rooms } from './session.ts';
import { localValue } from './status-menu.tsx';
import { Dialog } from './ui/dialog.tsx';
import { Icon } from './ui/icon.tsx';
import { Page } from './ui/page.tsx';
import { Empty, Loading } from './ui/states.tsx';
import { showToast } from './ui/toast.tsx';
import { t } from './words.ts';
import { Unacknowledged } from './writing/lazy.ts';

const HOUR_MS = 3_600_000;
const MORNING = 9;
const EVENING = 18;

export function SavedPage(): VNode {
  // Reload, because messages may have been edited, and their availability depends on room membership.
  useEffect(() => void readSaved(), [rooms.value.length]);
  const dueKeys = new Set(due.value.map(keyOf));
  const all = saved.value && [...due.value, ...saved.value.filter(message => !dueKeys.has(keyOf(message)))];
  return (
    <Page title={t('saved-messages')}>
      {/* Read confirmation reminders link to this page. */}
      {due.value.length > 0 && <Unacknowledged />}
      {savedFault.value && (
        <Empty title={t('saved-unread')} text={savedFault.value}>
          <button type="button" class="button" onClick={() => void readSaved()}>
            {t('try-again')}
          </button>
        </Empty>
      )}
      {all?.length ? (
        <ul class="excerpts">
          {all.map(message => (
            <Item key={keyOf(message)} message={message} isDue={dueKeys.has(keyOf(message))} />
          ))}
        </ul>
      ) : (
        !savedFault.value && (all ? <Empty title={t('no-saved')} text={t('no-saved-text')} /> : <Loading />)
      )}
    </Page>
  );
}

function Item({ message, isDue }: { message: Saved; isDue: boolean }): VNode {
  const { room, event, remindAt } = message;
  const known = roomOf(room).value;
  const where = known && (known.peer ? t('direct-talk') : titleOf(known));
  const clear = ({ currentTarget }: MouseEvent): void => {
    // Move the focus, because this button is about to be removed.
    ((currentTarget as Element).previousElementSibling as HTMLElement | null)?.focus();
    save(message).catch(showError);
  };
  const remove = ({ currentTarget }: MouseEvent): void => {
    const item = (currentTarget as Element).closest('li');
    (item?.nextElementSibling ?? item?.previousElementSibling)?.querySelector<HTMLElement>('a, button')?.focus();
    unsave(message).then(() => showToast(t('unsaved')), showError);
  };
  const footer = (
    <footer class="saved-tools">
      {remindAt > 0 && (
        <p class={isDue ? 'due' : 'quiet'}>
          <Icon of={AlarmClock} size={14} /> {t(isDue ? 'due-since' : 'reminder-at', { time: dayAndTimeOf(remindAt) })}
        </p>
      )}
      {event && (
        <button type="button" class="link" onClick={() => (reminding.value = message)}>
          <Icon of={AlarmClock} size={14} /> {t(remindAt ? 'change-reminder' : 'remind-me')}
        </button>
      )}
      {event && remindAt > 0 && (
        <button type="button" class="link" onClick={clear}>
          <Icon of={AlarmClockOff} size={14} /> {t('clear-reminder')}
        </button>
      )}
      <button type="button" class="link" onClick={remove}>
        <Icon of={BookmarkX} size={14} /> {t('unsave')}
      </button>
    </footer>
  );
  return event ? (
    <Excerpt event={{ ...event, room }} where={where} isNew={isDue}>
      {footer}
    </Excerpt>
  ) : (
    <li class={isDue ? 'gone new' : 'gone'}>
      {where && <small>{where}</small>}
      <p class="deleted">{t('saved-gone')}</p>
      {footer}
    </li>
  );
}

function presetTimes(): [word: string, time: Date][] {
  const now = new Date(clusterNow());
  const at = (days: number, hour: number): Date =>
    new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour);
  const toMonday = (8 - now.getDay()) % 7 || 7;
  const times: [string, Date][] = [['in-an-hour', new Date(now.getTime() + HOUR_MS)]];
  if (now.getHours() < EVENING - 1) times.push(['this-evening', at(0, EVENING)]);
  times.push(['tomorrow', at(1, MORNING)]);
  // On a Sunday, next Monday is the same as tomorrow.
  if (toMonday > 1) times.push(['next-monday', at(toMonday, MORNING)]);
  return times;
}

export function RemindDialog({ place }: { place: Place }): VNode {
  const [fault, setFault] = useState('');
  const [isBusy, setBusy] = useState(false);
  const { person, digest } = account.value;
  const [suggested] = useState(() => {
    const set = savedAt(place)?.remindAt ?? 0;
    return localValue(new Date(set > clusterNow() ? set : clusterNow() + HOUR_MS).toISOString());
  });
  const close = (): void => {
    // The response may arrive after this dialog has closed and another message's dialog has opened.
    if (reminding.peek() === place) reminding.value = undefined;
  };
  const remind = async (time: Date | undefined): Promise<void> => {
    if (isBusy) return;
    if (!time || Number.isNaN(time.getTime())) return setFault(t('time-missing'));
    if (time.getTime() <= clusterNow()) return setFault(t('time-past'));
    setFault('');
    setBusy(true);
    try {
      await save(place, time);
      close();
      showToast(t('reminder-at', { time: dayAndTimeOf(time.getTime()) }));
    } catch (error) {
      setFault(messageOf(error));
      setBusy(false);
    }
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    void remind(new Date(String(new FormData(event.currentTarget as HTMLFormElement).get('time'))));
  };
  // Compute the time again, because the dialog may have been open for a while.
  const choose = (messageId: string): void => void remind(new Map(presetTimes()).get(messageId) ?? new Date(0));
  return (
    <Dialog title={t('reminder')} onClose={close}>
      <form class="fields" onSubmit={submit} noValidate>
        <div class="usual-times">
          {presetTimes().map(([messageId, time], at) => (
            <button key={messageId} type="button" class="button" autofocus={at === 0} onClick={() => choose(messageId)}>
              {t(messageId)} <small>{timeOf(time.getTime())}</small>
            </button>
          ))}
        </div>
        <label>
          {t('other-time')}
          <input type="datetime-local" name="time" max="9999-12-30T00:00" defaultValue={suggested} />
        </label>
        <small>
          {t('times-in-zone', { zone: new Intl.DateTimeFormat().resolvedOptions().timeZone.replaceAll('_', ' ') })}{' '}
          {person &&
            (person.email && !digest?.off ? t('reminder-mail', { email: person.email }) : t('reminder-no-mail'))}
        </small>
        {fault && (
          <p class="fault" role="alert">
            {fault}
          </p>
        )}
        <footer>
          <button type="button" class="button" onClick={close}>
            {t('cancel')}
          </button>
          <button type="submit" class="button primary" disabled={isBusy}>
            {t('remind')}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
