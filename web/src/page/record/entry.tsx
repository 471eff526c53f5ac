// One entry of a conversation as an auditor sees it, with its seq, its time to the second, and its later changes.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListVersionsResponseJson, LookJson, TalkEntryJson } from '../../gen/hansard/v1/audit_pb.ts';
import { captionOf } from '../../model/files.ts';
import { originalTime } from '../../model/imported.ts';
import type { EventJson } from '../../shared/messages.ts';
import { Files } from '../files/lazy.ts';
import { officeName } from '../offices/place.ts';
import { showError } from '../room/actions.ts';
import { SystemLine } from '../room/system-line.tsx';
import { call, personOf } from '../session.ts';
import { AccountName } from '../ui/account-name.tsx';
import { Avatar } from '../ui/avatar.tsx';
import { nameOf } from '../ui/name.ts';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';
import { Collect } from './collect.tsx';
import { Confirmations } from './confirmations.tsx';
import { otherTextOf, Readers, Released, Scheduled, TextKind } from './readers.tsx';
import { zonedMoment, zonedTime } from './zoned.ts';

interface Props {
  entry: TalkEntryJson;
  look: LookJson;
  room: string;
  /** Whether this entry is the target of the link that opened the page. */
  isTarget: boolean;
}

const REFERRING_KINDS = new Set([
  'redaction',
  'reaction',
  'reaction_ended',
  'acknowledged',
  'acknowledgement_reminded',
  'call_joined',
  'link_preview',
  'link_preview_removed',
  'schedule_cancelled',
  'schedule_failed',
]);

/** An import records a deletion in the name of the message's author, who did not make it. */
const auditKindOf = ({ kind = '', imported }: EventJson): string =>
  imported && kind === 'redaction' ? 'import_redaction' : kind;

export function EntryLine(props: Props): VNode {
  const { event = {} } = props.entry;
  if (!props.isTarget || !otherTextOf(event)) return <Line {...props} />;
  return (
    <div class="sought" id={`entry-${event.seq}`} tabIndex={-1}>
      <Line {...props} />
    </div>
  );
}

function Line({ entry: { event = {}, state }, look, room, isTarget }: Props): VNode {
  const [isOpen, setOpen] = useState(false);
  const { kind = '', seq = '', sender = '', text = '', targetSeq = '', files } = event;
  const time = originalTime(event);
  if (REFERRING_KINDS.has(kind)) return <ReferringEntry event={event} />;
  if (kind === 'acknowledgement_asked') {
    return (
      <>
        <ReferringEntry event={event} />
        <Confirmations look={look} room={room} seq={targetSeq} />
      </>
    );
  }
  if (kind === 'room_restored') return <Restored event={event} />;
  if (kind === 'file_judged' || kind === 'file_released') return <FileVerdict event={event} />;
  if (kind !== 'message' && kind !== 'edit' && kind !== 'scheduled' && kind !== 'draft') {
    const entry = {
      seq: Number(seq),
      time: Date.parse(time) || 0,
      event,
      text,
      edited: 0,
      redacted: false,
      reactions: [],
    };
    // `SystemLine` omits a new room's topic and a removal's reason, but auditors must see them.
    const topic = kind === 'room_created' && event.topic;
    const reason = kind === 'removed' && sender && event.reason;
    return (
      <>
        <SystemLine entry={entry} isActive={false} isContinuation isAudit />
        {topic && <p class="system continued">{`${t('audit-text-kind', { kind: 'topic' })}: ${topic}`}</p>}
        {reason && <p class="system continued">{t('because', { reason })}</p>}
      </>
    );
  }
  const isRedacted = state === 'CONTENT_STATE_REDACTED';
  const isChanged = isRedacted || state === 'CONTENT_STATE_EDITED';
  return (
    <article class={isTarget ? 'message sought' : 'message'} id={`entry-${seq}`} tabIndex={-1}>
      <Avatar id={sender} />
      <div class="said">
        <header>
          <strong>
            <AccountName id={sender} />
          </strong>
          <time dateTime={time} title={zonedMoment(Date.parse(time))}>
            {zonedTime(Date.parse(time))}
          </time>
          {event.imported && <ImportMark event={event} isButton />}
          <span class="seq">{t('entry-number', { seq })}</span>
          {kind === 'edit' && <span class="tag">{t('edit-of', { seq: targetSeq })}</span>}
          {kind === 'scheduled' && <span class="tag">{t('audit-scheduled')}</span>}
          <TextKind event={event} />
          {kind === 'message' && event.imported?.edited && <span class="tag">{t('audit-imported-edit')}</span>}
          {event.call && <span class="tag">{t('audit-call')}</span>}
          {isRedacted && <span class="tag gone">{t('redacted')}</span>}
          {isChanged && !isRedacted && kind === 'message' && <span class="tag">{t('was-edited')}</span>}
        </header>
        <div class="text">
          {text ? <Text text={captionOf(text, files)} /> : <p class="deleted">{t('deleted')}</p>}
          {files && <Files event={event} look={look} />}
        </div>
        <Released event={event} />
        <Scheduled event={event} />
        <div class="beside audit-events">
          {isChanged && kind === 'message' && (
            <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
              {t(isOpen ? 'hide-versions' : 'show-versions')}
            </button>
          )}
          {text && <Collect look={look} places={[{ room, seq }]} title={t('collect-one')} isLink />}
          <Readers look={look} room={room} event={event} />
        </div>
        {isOpen && <Versions look={look} room={room} seq={seq} />}
      </div>
    </article>
  );
}

/** A scanner's verdict on a file, or its release by a records officer. */
function FileVerdict({
  event: { kind, sender = '', targetSeq = '', fileVerdict: { state, found = '' } = {}, time = '' },
}: {
  event: EventJson;
}): VNode {
  return (
    <p class="system">
      {kind === 'file_released'
        ? t('file-opened-by', { who: nameOf(personOf(sender).value), seq: targetSeq })
        : t('file-judged', { state: state ?? '', seq: targetSeq })}
      {found && ` · ${found}`}
      <time dateTime={time}>{zonedTime(Date.parse(time))}</time>
    </p>
  );
}

function Restored({ event: { lostOffice, lostSince, time = '' } }: { event: EventJson }): VNode {
  const until = zonedMoment(Date.parse(time));
  return (
    <p class="system">
      <strong>
        {lostOffice && lostSince
          ? t('audit-failover', { office: officeName(lostOffice), since: zonedMoment(Date.parse(lostSince)), until })
          : t('audit-restored', { until })}
      </strong>
    </p>
  );
}

function ReferringEntry({ event }: { event: EventJson }): VNode {
  const { kind = '', sender = '', targetSeq = '', reason = '', reaction = '', due } = event;
  const time = originalTime(event) || (event.time ?? '');
  const senderName = nameOf(personOf(sender).value);
  return (
    <p class="system">
      {t('talk-about', {
        kind: auditKindOf(event),
        number: event.imported?.importNumber ?? '',
        who: senderName,
        seq: targetSeq,
        reaction,
        due: due ? zonedMoment(Date.parse(due)) : '',
      })}
      {reason && ` · ${t('because', { reason })}`}
      {event.linkPreviews
        ?.flatMap(({ url, title, description, site }) => [url, title, description, site])
        .map(part => part && ` · ${part}`)}
      <time dateTime={time}>{zonedTime(Date.parse(time))}</time>{' '}
      {event.imported && kind !== 'redaction' && <ImportMark event={event} />}
    </p>
  );
}

/** A message's original text, its edits, and its deletion. */
function Versions({ look, room, seq }: { look: LookJson; room: string; seq: string }): VNode | null {
  const [found, setFound] = useState<EventJson[]>();
  useEffect(() => {
    call<ListVersionsResponseJson>('AuditService/ListVersions', { look, room, seq }).then(
      ({ entries = [] }) => setFound(entries.flatMap(({ event }) => event ?? [])),
      showError,
    );
  }, [look, room, seq]);
  if (!found) return null;
  return (
    <ol class="versions record">
      {found.map(event => {
        const { seq, sender = '', text = '', reason = '', imported } = event;
        const kind = auditKindOf(event);
        const time = originalTime(event) || (event.time ?? '');
        return (
          <li key={seq}>
            <h3>
              {t('version-kind', { kind, who: nameOf(personOf(sender).value), number: imported?.importNumber ?? '' })}
              <time dateTime={time}>{zonedMoment(Date.parse(time))}</time>
            </h3>
            {text && (
              <div class="text">
                <Text text={text} />
              </div>
            )}
            {(event.recovered || imported) && kind !== 'import_redaction' && <Released event={event} />}
            {reason && <p class="quiet">{t('because', { reason })}</p>}
          </li>
        );
      })}
    </ol>
  );
}
