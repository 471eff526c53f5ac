// Shows an auditor a conversation as its members saw it at a given time, with the members of that time.
import { ArrowLeft, Users, X } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { LookJson, ScopedRoomJson, TalkEntryJson } from '../../gen/hansard/v1/audit_pb.ts';
import { originalTime } from '../../model/imported.ts';
import { dayNumber, dayOf } from '../../model/time.ts';
import type { GapJson } from '../../shared/messages.ts';
import { navigate, queryParams } from '../route.ts';
import { AccountName } from '../ui/account-name.tsx';
import { Avatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { WithAuditedAccess } from './audited-access.tsx';
import { conversationName } from './conversation-name.ts';
import { findConversation } from './conversations.tsx';
import { EntryLine } from './entry.tsx';
import { type Reading, useConversation, type View } from './reading.ts';
import { zonedMoment } from './zoned.ts';

/** Matches if there is space for the member list beside the conversation. */
const WIDE = '(min-width: 1000px)';

export function Conversation({ room }: { room: string }): VNode {
  return (
    <main class="page conversation">
      <WithAuditedAccess>{look => <ConversationView look={look} room={room} />}</WithAuditedAccess>
    </main>
  );
}

function ConversationView({ look, room }: { look: LookJson; room: string }): VNode {
  const [conversation, setConversation] = useState<ScopedRoomJson>();
  const [hasPeople, setPeople] = useState(matchMedia(WIDE).matches);
  const view = {
    at: queryParams().get('at') ?? '',
    asWritten: queryParams().has('all'),
    near: Number(queryParams().get('near') ?? 0),
  };
  const { reading, fault, older, newer } = useConversation(look, room, view);
  useEffect(() => {
    findConversation(look, room).then(setConversation, () => undefined);
  }, [look, room]);
  const count = reading?.peopleCount ?? 0;
  return (
    <>
      <header class="page-head">
        <a class="icon-button back shown" href="/record/talks" aria-label={t('back')}>
          <Icon of={ArrowLeft} size={20} />
        </a>
        <div class="title">
          <h1>{conversation ? conversationName(conversation) : t('talk')}</h1>
          <p>{view.at ? t('as-of', { time: zonedMoment(Date.parse(view.at)) }) : t('as-of-now')}</p>
        </div>
        <button
          type="button"
          class="icon-button wide"
          aria-label={t('people-then', { people: count })}
          title={t('people-then', { people: count })}
          aria-expanded={hasPeople}
          onClick={() => setPeople(!hasPeople)}
        >
          <Icon of={Users} /> {count}
        </button>
      </header>
      <ViewControls view={view} room={room} />
      <div class="room">
        <div class="room-main">
          {fault ? (
            <Empty title={t('cannot-show')} text={fault} />
          ) : reading ? (
            <Entries reading={reading} older={older} newer={newer} look={look} room={room} view={view} />
          ) : (
            <Loading />
          )}
        </div>
        {hasPeople && reading && <People reading={reading} close={() => setPeople(false)} />}
      </div>
    </>
  );
}

/** Chooses the point in time, and whether edited and deleted text is included. */
function ViewControls({ view: { at, asWritten }, room }: { view: View; room: string }): VNode {
  const change = (at: string, all: boolean): void => {
    const params = new URLSearchParams([...(at ? [['at', at]] : []), ...(all ? [['all', '']] : [])]);
    navigate(`/record/talks/${room}${params.size ? `?${params}` : ''}`, true);
  };
  return (
    <div class="filters">
      <label class="moment">
        {t('seen-at')}
        <input
          type="datetime-local"
          step={1}
          value={at && localText(at)}
          onChange={event => {
            const { value } = event.currentTarget;
            change(value && new Date(value).toISOString(), asWritten);
          }}
        />
      </label>
      {at && (
        <button type="button" class="chip" onClick={() => change('', asWritten)}>
          {t('seen-now')}
        </button>
      )}
      <button type="button" class="chip" aria-pressed={asWritten} onClick={() => change(at, !asWritten)}>
        {t('as-written')}
      </button>
    </div>
  );
}

/** Formats a time for a `datetime-local` input, to the second. */
function localText(moment: string): string {
  const date = new Date(moment);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

interface EntriesProps {
  reading: Reading;
  older: () => void;
  newer: () => void;
  look: LookJson;
  room: string;
  view: View;
}

/**
 * Event kinds that are hidden by default. They are separate entries in the audit log, but members saw only their
 * effect.
 */
const CHANGES = new Set(['edit', 'redaction', 'reaction', 'reaction_ended']);

type Row = { seq: number; entry?: TalkEntryJson; gap?: GapJson };

function Entries({ reading, older, newer, look, room, view: { asWritten, near } }: EntriesProps): VNode {
  useEffect(() => {
    const target = near && document.getElementById(`entry-${near}`);
    if (!target) return;
    target.scrollIntoView({ block: 'center' });
    target.focus();
  }, [near]);
  const rows: Row[] = [
    ...reading.entries
      .filter(({ event }) => asWritten || !CHANGES.has(event?.kind ?? ''))
      .map(entry => ({ seq: Number(entry.event?.seq), entry })),
    ...reading.gaps.map(gap => ({ seq: Number(gap.fromSeq), gap })),
  ].sort((a, b) => a.seq - b.seq);
  // The day of the latest heading. It is tracked here, because the previous row may be a gap, which has no time.
  let day = 0;
  return (
    <div class="page-content entries">
      {reading.from > 1 && (
        <button type="button" class="button" onClick={older}>
          {t('older')}
        </button>
      )}
      {rows.map(row => {
        const time = timeOf(row);
        const isNewDay = time > 0 && dayNumber(time) !== day;
        if (isNewDay) day = dayNumber(time);
        return (
          <div key={row.seq}>
            {isNewDay && (
              <h2 class="day">
                <span>{dayOf(time)}</span>
              </h2>
            )}
            {row.entry && <EntryLine entry={row.entry} look={look} room={room} isTarget={row.seq === near} />}
            {row.gap && <p class="system">{t('talk-gap', gapArgs(row.gap))}</p>}
          </div>
        );
      })}
      {reading.to < reading.head && (
        <button type="button" class="button" onClick={newer}>
          {t('newer')}
        </button>
      )}
      {!rows.length && <Empty title={t('nothing-then')} text={t('nothing-then-text')} />}
    </div>
  );
}

const timeOf = ({ entry }: Row): number => Date.parse(originalTime(entry?.event ?? {})) || 0;

function gapArgs({ reason = 'GAP_REASON_UNSPECIFIED', fromSeq, toSeq }: GapJson): Record<string, string | number> {
  return { reason, entries: Number(toSeq) - Number(fromSeq) + 1 };
}

function People({ reading: { people, peopleCount }, close }: { reading: Reading; close: () => void }): VNode {
  return (
    <aside class="panel" aria-label={t('people-then', { people: peopleCount })}>
      <header class="page-head">
        <h2>{t('people-then', { people: peopleCount })}</h2>
        <button type="button" class="icon-button" aria-label={t('close')} onClick={close}>
          <Icon of={X} />
        </button>
      </header>
      <div class="panel-content">
        <ul class="people">
          {people.map(({ person = '', role = 'ROLE_MEMBER' }) => (
            <li key={person}>
              <Avatar id={person} size="s" />
              <span class="name">
                <AccountName id={person} />
              </span>
              {role !== 'ROLE_MEMBER' && <small>{t('role', { role })}</small>}
            </li>
          ))}
        </ul>
        {peopleCount > people.length && <p class="quiet">{t('more-then', { people: peopleCount - people.length })}</p>}
      </div>
    </aside>
  );
}
