// Shows the history that a former member could read before they left the room.
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ListHistoryResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { type Entry, Timeline } from '../../model/timeline.ts';
import { isHistoryUnavailable } from '../../session/fault.ts';
import { call, me } from '../session.ts';
import { t } from '../words.ts';
import { showError } from './actions.ts';
import { Row } from './message.tsx';

const PAGE = 100;

interface Read {
  timeline: Timeline;
  rows: readonly Entry[];
}

export function Past({ id }: { id: string }): VNode | null {
  const [read, setRead] = useState<Read>();
  const end = useRef<HTMLParagraphElement>(null);
  const readBefore = async (seq: number): Promise<void> => {
    const part = { room: id, beforeSeq: String(seq), pageSize: PAGE };
    const page = await call<ListHistoryResponseJson>('MessageService/ListHistory', part);
    const timeline = read?.timeline ?? new Timeline(me.peek(), Number(page.toSeq ?? 0));
    timeline.addPage(page);
    setRead({ timeline, rows: [...timeline.rows] });
  };
  useEffect(() => {
    // The request fails for a user who was never a member.
    readBefore(Number.MAX_SAFE_INTEGER).catch((error: unknown) => isHistoryUnavailable(error) && showError(error));
  }, [id]);
  const isThere = Boolean(read?.rows.length);
  useLayoutEffect(() => end.current?.scrollIntoView({ block: 'end' }), [isThere]);
  if (!read?.rows.length) return null;
  const { timeline, rows } = read;
  return (
    <div class="rows">
      {!timeline.hasReachedStart && (
        <p class="system">
          <button type="button" class="link" onClick={() => readBefore(timeline.from).catch(showError)}>
            {t('older')}
          </button>
        </p>
      )}
      {rows.map((entry, at) => (
        <div key={entry.seq} class="row">
          <Row
            entry={entry}
            before={rows[at - 1]}
            timeAbove={rows[at - 1]?.time ?? 0}
            isFirstNew={false}
            isActive={false}
            isInThread
            isTarget={false}
          />
        </div>
      ))}
      <p class="system" ref={end}>
        {t('past-room')}
      </p>
    </div>
  );
}
