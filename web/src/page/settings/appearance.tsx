import type { VNode } from 'preact';
import { canNotify } from '../notify.ts';
import { preferences, setPreferences, type Theme } from '../preferences.ts';
import { PushSettings } from '../push/lazy.ts';
import { languages, t } from '../words.ts';

const THEMES: Theme[] = ['auto', 'light', 'dark'];

export function Appearance(): VNode {
  const { theme, language } = preferences.value;
  const names = new Intl.DisplayNames(['en'], { type: 'language' });
  const nativeName = (code: string): string =>
    new Intl.DisplayNames([code], { type: 'language' }).of(code) ?? names.of(code) ?? code;
  return (
    <section>
      <h2>{t('look')}</h2>
      <fieldset class="segments">
        <legend>{t('theme')}</legend>
        {THEMES.map(choice => (
          <label key={choice}>
            <input
              type="radio"
              name="theme"
              checked={theme === choice}
              onChange={() => setPreferences({ theme: choice })}
            />
            <span>{t(`theme-${choice}`)}</span>
          </label>
        ))}
      </fieldset>
      <label>
        {t('language')}
        <select
          value={language}
          onChange={event => {
            setPreferences({ language: event.currentTarget.value });
            location.reload();
          }}
        >
          <option value="">{t('language-auto')}</option>
          {languages.map(code => (
            <option key={code} value={code} lang={code}>
              {nativeName(code)}
            </option>
          ))}
        </select>
      </label>
    </section>
  );
}

export function Notifications(): VNode {
  const { notify, quietFrom, quietTo, quietWeekends, takesUrgent } = preferences.value;
  const isRefused = canNotify && Notification.permission === 'denied';
  const change = async (isOn: boolean): Promise<void> => {
    setPreferences({ notify: isOn && (await Notification.requestPermission()) === 'granted' });
  };
  return (
    <section>
      <h2>{t('notifications')}</h2>
      <label class="choice-line">
        <input
          type="checkbox"
          checked={notify && !isRefused}
          name="notify"
          disabled={isRefused || !canNotify}
          onChange={event => void change(event.currentTarget.checked)}
        />
        <span>
          {t('notify')} <small>{t(isRefused ? 'notify-refused' : 'notify-text')}</small>
        </span>
      </label>
      <PushSettings />
      <fieldset class="between" disabled={!notify}>
        <legend>{t('quiet-hours')}</legend>
        <label>
          {t('from')}
          <input
            type="time"
            value={quietFrom}
            onChange={event => setPreferences({ quietFrom: event.currentTarget.value })}
          />
        </label>
        <label>
          {t('to')}
          <input
            type="time"
            value={quietTo}
            onChange={event => setPreferences({ quietTo: event.currentTarget.value })}
          />
        </label>
      </fieldset>
      <label class="choice-line">
        <input
          type="checkbox"
          checked={quietWeekends}
          disabled={!notify}
          onChange={() => setPreferences({ quietWeekends: !quietWeekends })}
        />
        <span>{t('quiet-weekends')}</span>
      </label>
      <label class="choice-line">
        <input
          type="checkbox"
          checked={takesUrgent}
          disabled={!notify}
          onChange={() => setPreferences({ takesUrgent: !takesUrgent })}
        />
        <span>
          {t('quiet-urgent')} <small>{t('quiet-urgent-text')}</small>
        </span>
      </label>
    </section>
  );
}
