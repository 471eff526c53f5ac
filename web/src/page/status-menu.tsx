// How one can be reached. It is kept when the laptop closes, and seen by whoever is about to write.
import { signal } from '@preact/signals';
import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import type { AbsenceJson, PersonJson } from '../gen/hansard/v1/person_pb.ts';
import type { AvailabilityJson } from '../gen/hansard/v1/session_pb.ts';
import { clusterNow } from '../shared/clock.ts';
import { tell } from './room/actions.ts';
import { hasAccounts } from './server.ts';
import { learnPeople, me, personOf, request, setPresence } from './session.ts';
import { Dialog } from './ui/dialog.tsx';
import { t } from './words.ts';

const CHOICES: [AvailabilityJson, string][] = [
  ['AVAILABILITY_AVAILABLE', 'available'],
  ['AVAILABILITY_BUSY', 'busy'],
  ['AVAILABILITY_AWAY', 'away'],
];
const own = signal<AvailabilityJson>('AVAILABILITY_AVAILABLE');
/** The one that somebody is about to choose, and says more of. */
const choosing = signal<AvailabilityJson | undefined>(undefined);

function become(availability: AvailabilityJson, more: AbsenceJson = {}): void {
  own.value = availability;
  setPresence({ do: 'presence', availability, until: more.until });
  if (!hasAccounts.value) return;
  request<{ person: PersonJson }>('PersonService/SetAbsence', { absence: { availability, ...more } }).then(
    ({ person }) => learnPeople([person]),
    tell,
  );
}

export function StatusMenu({ close }: { close: () => void }): VNode {
  const now = personOf(me.value).value?.absence?.availability ?? own.value;
  return (
    <>
      {CHOICES.map(([availability, word]) => (
        <button
          key={word}
          type="button"
          role="menuitemradio"
          aria-checked={now === availability}
          tabIndex={-1}
          class="item"
          onClick={() => {
            close();
            if (hasAccounts.value && availability !== 'AVAILABILITY_AVAILABLE') choosing.value = availability;
            else become(availability);
          }}
        >
          <span class={`dot ${word}`} /> {t(word)}
        </button>
      ))}
    </>
  );
}

/** Until when, and what whoever writes should know. */
export function AbsenceDialog(): VNode | null {
  const back = useRef<HTMLInputElement>(null);
  const availability = choosing.value;
  if (!availability) return null;
  const { until, note, answer } = personOf(me.value).value?.absence ?? {};
  const close = (): void => {
    choosing.value = undefined;
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const back = String(form.get('until'));
    const said = (field: string): string => String(form.get(field)).trim();
    const more = { note: said('note'), answer: said('answer') };
    become(availability, { ...more, ...(back ? { until: new Date(back).toISOString() } : {}) });
    close();
  };
  const setBack = (time: Date): void => {
    if (back.current) back.current.value = localValue(time.toISOString());
  };
  const isAway = availability === 'AVAILABILITY_AWAY';
  return (
    <Dialog title={t(isAway ? 'away' : 'busy')} onClose={close}>
      <form class="fields" onSubmit={submit}>
        <label>
          {t('back-at')}
          <input ref={back} type="datetime-local" name="until" defaultValue={until ? localValue(until) : ''} />
        </label>
        <div class="beside">
          {soon().map(([label, time]) => (
            <button key={label} type="button" class="button" onClick={() => setBack(time)}>
              {label}
            </button>
          ))}
        </div>
        <label>
          {t('absence-note')}
          <input name="note" defaultValue={note} maxlength={256} placeholder={t('absence-note-hint')} />
        </label>
        <label>
          {t('absence-answer')}
          <input name="answer" defaultValue={answer} maxlength={1024} />
          <small>{t('absence-answer-hint')}</small>
        </label>
        <footer>
          <button type="button" class="button" onClick={close}>
            {t('cancel')}
          </button>
          <button type="submit" class="button primary">
            {t('save')}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}

/** What people mostly mean: half an hour, an hour, the rest of the day. */
function soon(): [label: string, time: Date][] {
  const after = (minutes: number): Date => new Date(clusterNow() + minutes * 60_000);
  const midnight = new Date(clusterNow());
  midnight.setHours(23, 59, 0, 0);
  return [
    [t('minutes', { minutes: 30 }), after(30)],
    [t('hours', { hours: 1 }), after(60)],
    [t('last-days', { days: 1 }), midnight],
  ];
}

/** A moment as the browser's field has it: local, to the minute. */
export function localValue(moment: string): string {
  const date = new Date(moment);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}
