// The auditors' search form and its results, which can be opened in their conversation or added to a collection.
import { Search } from 'lucide';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { LookJson, MessagePlaceJson, RecordHitJson, ScopedRoomJson } from '../../gen/hansard/v1/audit_pb.ts';
import { originalTime } from '../../model/imported.ts';
import { Snippet } from '../search/snippet.tsx';
import { personOf } from '../session.ts';
import { AccountName } from '../ui/account-name.tsx';
import { Avatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';
import { type AuditSearch, auditSearch, clearAuditSearch, find, findMore } from './audit-search.ts';
import { Collect } from './collect.tsx';
import { conversationName } from './conversation-name.ts';
import { otherTextOf, TextKind } from './readers.tsx';
import { startOfDay, zonedMoment } from './zoned.ts';

export function AuditSearchForm({ look }: { look: LookJson }): VNode {
  const before = auditSearch.value?.query;
  const [person, setPerson] = useState(before?.person ?? '');
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const day = (field: string, daysLater: number): string => startOfDay(String(form.get(field)), daysLater) ?? '';
    const text = String(form.get('text')).trim();
    void find(look, { text, person, from: day('from', 0), until: day('to', 1) });
  };
  return (
    <form class="find" onSubmit={submit}>
      <div class="beside">
        <input
          type="search"
          name="text"
          defaultValue={before?.text}
          aria-label={t('find-text')}
          placeholder={t('find-text')}
          autocomplete="off"
        />
        <button type="submit" class="button primary">
          <Icon of={Search} size={16} /> {t('search')}
        </button>
      </div>
      <div class="chips">
        {person ? (
          <button type="button" class="chip chosen" title={t('take-away')} onClick={() => setPerson('')}>
            {t('from-person', { name: nameOf(personOf(person).value) })}
          </button>
        ) : (
          <Popup label={t('find-who')} class="chip" isPlain role="dialog" button={t('find-who')}>
            {close => (
              <PersonPicker
                withSelf
                withImported
                onPick={id => {
                  close();
                  setPerson(id);
                }}
              />
            )}
          </Popup>
        )}
        <label class="moment">
          {t('from')} <input type="date" name="from" />
        </label>
        <label class="moment">
          {t('to')} <input type="date" name="to" />
        </label>
      </div>
    </form>
  );
}

const keyOf = ({ entry }: RecordHitJson): string => `${entry?.event?.room}/${entry?.event?.seq}`;

interface AuditSearchResultsProps {
  look: LookJson;
  found: AuditSearch;
  conversations: readonly ScopedRoomJson[];
}

export function AuditSearchResults({
  look,
  found: { hits, state, next, until },
  conversations,
}: AuditSearchResultsProps): VNode {
  const [picked, setPicked] = useState<readonly string[]>([]);
  const names = new Map(conversations.map(conversation => [conversation.room, conversationName(conversation)]));
  const places: MessagePlaceJson[] = picked.map(key => {
    const [room = '', seq = ''] = key.split('/');
    return { room, seq };
  });
  const pick = (key: string): void =>
    setPicked(picked.includes(key) ? picked.filter(other => other !== key) : [...picked, key]);
  return (
    <>
      <p class="beside spread" role="status">
        {typeof state === 'object' ? (
          <span class="fault">{state.refused}</span>
        ) : (
          <span class="quiet">
            {state === 'looking'
              ? t('looking-for')
              : `${t('record-hits', { hits: hits.length, more: next ? 'yes' : 'no' })} ${until ? t('searched-until', { time: zonedMoment(until) }) : ''}`}
          </span>
        )}
        <button type="button" class="link" onClick={clearAuditSearch}>
          {t('to-talks')}
        </button>
      </p>
      {places.length > 0 && (
        <Collect
          look={look}
          places={places}
          title={t('collect-some', { messages: places.length })}
          onDone={() => setPicked([])}
        />
      )}
      <ul class="hits picked" aria-label={t('found')}>
        {hits.map(hit => (
          <Hit
            key={keyOf(hit)}
            hit={hit}
            conversation={names.get(hit.entry?.event?.room ?? '') ?? ''}
            isPicked={picked.includes(keyOf(hit))}
            pick={() => pick(keyOf(hit))}
          />
        ))}
      </ul>
      {next && state === 'found' && (
        <button type="button" class="button" onClick={() => findMore(look)}>
          {t('more-found')}
        </button>
      )}
    </>
  );
}

interface HitProps {
  hit: RecordHitJson;
  conversation: string;
  isPicked: boolean;
  pick: () => void;
}

function Hit({ hit: { entry, excerpt = [] }, conversation, isPicked, pick }: HitProps): VNode {
  const event = entry?.event ?? {};
  const { room = '', seq = '', kind, text = '' } = event;
  const time = originalTime(event) || (event.time ?? '');
  // If the cluster repeated a room's name or topic, the entry has no sender, and `person` is the original author.
  const sender = event.sender || event.person || '';
  const senderName = nameOf(personOf(sender).value);
  return (
    <li>
      <input
        type="checkbox"
        checked={isPicked}
        onChange={pick}
        aria-label={t('pick-hit', { who: senderName, seq, talk: conversation })}
      />
      <a href={`/record/talks/${room}?all=&near=${seq}`}>
        <Avatar id={sender} />
        <div>
          <p class="where">
            <strong>
              <AccountName id={sender} />
            </strong>
            <span>
              {conversation} · <time dateTime={time}>{zonedMoment(Date.parse(time))}</time>
            </span>
            {kind === 'scheduled' && <span class="tag">{t('audit-scheduled')}</span>}
            <TextKind event={event} />
            {event.imported && <ImportMark event={event} />}
            {kind === 'edit' && <span class="tag">{t('edit')}</span>}
            {entry?.state === 'CONTENT_STATE_REDACTED' && <span class="tag gone">{t('redacted')}</span>}
          </p>
          <p>
            <Snippet text={text || otherTextOf(event)} excerpt={excerpt} />
          </p>
        </div>
      </a>
    </li>
  );
}
