// The search filters. Each active filter is shown as a button that removes it.
import { AtSign, CalendarDays, Hash, Paperclip, UserRound, X } from 'lucide';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { matches } from '../../model/find.ts';
import { dayText, type Query } from '../../model/search.ts';
import { dateOf } from '../../model/time.ts';
import { clusterNow } from '../../shared/clock.ts';
import { RoomIcon, RoomTitle, titleOf } from '../room/title.tsx';
import { hasLevel3 } from '../server.ts';
import { me, personOf, rooms } from '../session.ts';
import { Choice } from '../ui/choice.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';

const MAX_ROOMS = 8;
const DAY_MS = 86_400_000;
/** The preset date ranges, as days before today. */
const SPANS = [0, 6, 29];

interface Props {
  query: Query;
  change: (change: Partial<Query>) => void;
}

export function Filters({ query, change }: Props): VNode {
  const { from, in: within, since, until, toMe, withFile, best } = query;
  const without = (all: string[], id: string): string[] => all.filter(other => other !== id);
  return (
    <div class="filters">
      {from.map(id => (
        <ActiveFilter key={id} onClick={() => change({ from: without(from, id) })}>
          {t('from-person', { name: id === me.value ? t('me') : nameOf(personOf(id).value) })}
        </ActiveFilter>
      ))}
      {within.map(id => (
        <ActiveFilter key={id} onClick={() => change({ in: without(within, id) })}>
          {t('in-room', { name: RoomTitle.text(id) || '…' })}
        </ActiveFilter>
      ))}
      {(since || until) && (
        <ActiveFilter onClick={() => change({ since: '', until: '' })}>{spanText(since, until)}</ActiveFilter>
      )}
      <Popup
        label={t('said-by')}
        class="chip"
        isPlain
        role="dialog"
        button={<Labelled icon={UserRound} text={t('said-by')} />}
      >
        {close => (
          <PersonPicker
            withSelf
            onPick={person => {
              close();
              change({ from: [...without(from, person), person] });
            }}
          />
        )}
      </Popup>
      <Popup
        label={t('said-in')}
        class="chip"
        isPlain
        role="dialog"
        button={<Labelled icon={Hash} text={t('said-in')} />}
      >
        {close => (
          <RoomPicker
            onPick={room => {
              close();
              change({ in: [...without(within, room), room] });
            }}
          />
        )}
      </Popup>
      <Popup
        label={t('said-when')}
        class="chip"
        isPlain
        role="dialog"
        button={<Labelled icon={CalendarDays} text={t('said-when')} />}
      >
        {close => <Days since={since} until={until} change={change} close={close} />}
      </Popup>
      <button type="button" class="chip" aria-pressed={toMe} onClick={() => change({ toMe: !toMe })}>
        <Labelled icon={AtSign} text={t('mentions-me')} />
      </button>
      {hasLevel3.value && (
        <button type="button" class="chip" aria-pressed={withFile} onClick={() => change({ withFile: !withFile })}>
          <Labelled icon={Paperclip} text={t('has-file')} />
        </button>
      )}
      <label class="order">
        <span class="unseen">{t('order')}</span>
        <select
          value={best ? 'best' : 'newest'}
          onChange={event => change({ best: event.currentTarget.value === 'best' })}
        >
          <option value="newest">{t('newest-first')}</option>
          <option value="best">{t('best-first')}</option>
        </select>
      </label>
    </div>
  );
}

function Labelled({ icon, text }: { icon: typeof Hash; text: string }): VNode {
  return (
    <>
      <Icon of={icon} size={14} /> {text}
    </>
  );
}

function ActiveFilter({ onClick, children }: { onClick: () => void; children: ComponentChildren }): VNode {
  return (
    <button type="button" class="chip chosen" title={t('take-filter')} onClick={onClick}>
      {children} <Icon of={X} size={14} />
      <span class="unseen">{t('take-filter')}</span>
    </button>
  );
}

function spanText(since: string, until: string): string {
  const format = (day: string): string => dateOf(Date.parse(`${day}T12:00`));
  if (since === until) return format(since);
  return t('span', {
    since: since && format(since),
    until: until && format(until),
    open: !until ? 'end' : since ? 'no' : 'begin',
  });
}

function RoomPicker({ onPick }: { onPick: (room: string) => void }): VNode {
  const [query, setQuery] = useState('');
  const found = rooms.value
    .filter(room => matches(titleOf(room), query))
    .sort((a, b) => b.active - a.active || titleOf(a).localeCompare(titleOf(b)));
  const items = found.slice(0, MAX_ROOMS).map(room => ({
    key: room.id,
    pick: () => onPick(room.id),
    content: (
      <>
        <RoomIcon room={room} /> <span class="name">{titleOf(room)}</span>
      </>
    ),
  }));
  return <Choice label={t('find-room')} query={query} onQuery={setQuery} items={items} />;
}

interface DaysProps {
  since: string;
  until: string;
  change: (change: Partial<Query>) => void;
  close: () => void;
}

function Days({ since, until, change, close }: DaysProps): VNode {
  const back = (days: number): string => dayText(new Date(clusterNow() - days * DAY_MS));
  return (
    <div class="days">
      {SPANS.map(days => (
        <button
          key={days}
          type="button"
          class="item"
          onClick={() => {
            close();
            change({ since: back(days), until: '' });
          }}
        >
          {t('last-days', { days: days + 1 })}
        </button>
      ))}
      <hr />
      <div class="between">
        <label>
          {t('from')}
          <input
            type="date"
            value={since}
            max={until}
            onChange={event => change({ since: event.currentTarget.value })}
          />
        </label>
        <label>
          {t('to')}
          <input
            type="date"
            value={until}
            min={since}
            onChange={event => change({ until: event.currentTarget.value })}
          />
        </label>
      </div>
    </div>
  );
}
