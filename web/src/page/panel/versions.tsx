// Lists a message's versions, newest first. Edited text stays in the audit log.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListHistoryResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { originalTime } from '../../model/imported.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { EventJson } from '../../shared/messages.ts';
import { messageOf, type OpenRoom } from '../room/open-room.ts';
import { call } from '../session.ts';
import { Empty, Loading } from '../ui/states.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';

const PAGE = 1000;

export function Versions({ open, seq }: { open: OpenRoom; seq: number }): VNode {
  // Subscribe to the rows. A reply is not a row, but the signal also fires when a reply changes.
  open.rows.value;
  const edited = open.find(seq)?.edited ?? 0;
  const [versions, setVersions] = useState<EventJson[]>();
  const [fault, setFault] = useState('');
  useEffect(() => {
    const stop = new AbortController();
    readVersions(open.id, seq, edited, stop.signal).then(
      setVersions,
      (error: unknown) => stop.signal.aborted || setFault(messageOf(error)),
    );
    return () => stop.abort();
  }, [open, seq, edited]);
  if (!versions) return fault ? <Empty title={t('cannot-show')} text={fault} /> : <Loading />;
  if (!versions.length) return <Empty title={t('deleted')} />;
  return (
    <ol class="versions">
      {versions.map((event, at) => (
        <li key={event.seq}>
          <h3>
            {at === 0 ? t('version-now') : at === versions.length - 1 ? t('version-first') : t('version-earlier')}
            <time dateTime={originalTime(event)}>{dayAndTimeOf(Date.parse(originalTime(event)))}</time>
            {event.imported && <ImportMark event={event} />}
          </h3>
          <div class="text">
            <Text text={event.text ?? ''} />
          </div>
        </li>
      ))}
    </ol>
  );
}

/** Scans the room's history from the message to its latest edit, and returns all of its versions. */
async function readVersions(room: string, seq: number, edited: number, stop: AbortSignal): Promise<EventJson[]> {
  const found: EventJson[] = [];
  let after = seq - 1;
  let last = edited;
  do {
    const page = await call<ListHistoryResponseJson>('MessageService/ListHistory', {
      room,
      afterSeq: String(after),
      pageSize: Math.min(PAGE, Math.max(1, last - after)),
    });
    stop.throwIfAborted();
    found.push(...(page.events ?? []).filter(event => isVersion(event, seq)));
    // If a link opened the panel, the room may not have loaded the message.
    last = Math.max(last, Number(found[0]?.changedBySeq ?? 0));
    if (!page.toSeq) break;
    after = Number(page.toSeq);
  } while (after < last);
  return found.reverse();
}

function isVersion(event: EventJson, seq: number): boolean {
  return event.kind === 'edit'
    ? Number(event.targetSeq) === seq
    : event.kind === 'message' && Number(event.seq) === seq;
}
