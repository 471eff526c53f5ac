// Edits the user's own profile.
import type { VNode } from 'preact';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { OwnAvatar } from '../colleagues/lazy.ts';
import { showError } from '../room/actions.ts';
import { hasLevel3 } from '../server.ts';
import { cachePeople, me, personOf, request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

const FIELDS = ['name', 'title', 'office'] as const;

/** Time zones that browsers list under an outdated city name. */
const RENAMED: Record<string, string> = {
  'Asia/Calcutta': 'Asia/Kolkata',
  'Asia/Katmandu': 'Asia/Kathmandu',
  'Asia/Rangoon': 'Asia/Yangon',
  'Asia/Saigon': 'Asia/Ho_Chi_Minh',
  'Atlantic/Faeroe': 'Atlantic/Faroe',
  'America/Godthab': 'America/Nuuk',
  'Europe/Kiev': 'Europe/Kyiv',
};

const current = (zone: string): string => RENAMED[zone] ?? zone;

export function Profile(): VNode {
  const person = personOf(me.value).value;
  const chosen = current(person?.timeZone || Intl.DateTimeFormat().resolvedOptions().timeZone);
  // Include the current zone: browsers do not list UTC, and a directory may set any zone.
  const zones = [...new Set([chosen, ...Intl.supportedValuesOf('timeZone').map(current)])].sort();
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const timeZone = String(form.get('timeZone'));
    const values = Object.fromEntries(FIELDS.map(field => [field, String(form.get(field)).trim()]));
    const changed = Object.entries({ ...values, timeZone }).filter(
      ([field, text]) => text !== (person?.[field as keyof PersonJson] ?? ''),
    );
    request<{ person: PersonJson }>('PersonService/SetProfile', Object.fromEntries(changed)).then(response => {
      cachePeople([response.person]);
      showToast(t('saved'));
    }, showError);
  };
  return (
    <section key={person?.id}>
      <h2>{t('profile')}</h2>
      {/* The buttons load later, and must not shift the controls below them. */}
      <div class="picture-choice">
        <Avatar id={me.value} size="l" />
        {hasLevel3.value && <OwnAvatar />}
      </div>
      <form class="fields" onSubmit={save}>
        {FIELDS.map(field => (
          <label key={field}>
            {t(`profile-${field}`)}
            <input name={field} defaultValue={person?.[field] ?? ''} autocomplete="off" maxlength={128} />
          </label>
        ))}
        <label>
          {t('time-zone')}
          <select name="timeZone">
            {zones.map(zone => (
              <option key={zone} value={zone} selected={zone === chosen}>
                {zone.replaceAll('_', ' ')}
              </option>
            ))}
          </select>
        </label>
        <button type="submit" class="button">
          {t('save')}
        </button>
      </form>
    </section>
  );
}
