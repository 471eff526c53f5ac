// Lists a room's files, newest first.
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ListFilesResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import { originalTime } from '../../model/imported.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { EventJson } from '../../shared/messages.ts';
import { Files } from '../files/lazy.ts';
import { messageOf } from '../room/open-room.ts';
import { call } from '../session.ts';
import { authorOf, PersonName } from '../ui/avatar.tsx';
import { Empty } from '../ui/states.tsx';
import { t } from '../words.ts';
import { ListState } from './dialogs.tsx';
import { ImportMark } from './imported.tsx';
import { coalesced, followRoom, type Listed } from './reading.ts';

/** The number of messages shown per step. It is small, because each of their pictures is fetched. */
const STEP = 20;
/** A page may be empty without being the last. After this many pages, the user must click to continue. */
const MAX_PAGES = 20;
const CHANGES = new Set(['redaction', 'file_judged', 'file_released', 'erased', 'expired']);

async function readFiles(room: string, steps: number): Promise<Listed<EventJson> & { hasMore?: boolean }> {
  const items: EventJson[] = [];
  let pageToken = '';
  for (let pages = 0; pages < steps * MAX_PAGES && items.length < steps * STEP; pages++) {
    const page = await call<ListFilesResponseJson>('MessageService/ListFiles', { room, pageSize: STEP, pageToken });
    items.push(...(page.events ?? []));
    pageToken = page.nextPageToken ?? '';
    if (!pageToken) break;
  }
  return { items, hasMore: Boolean(pageToken) };
}

export function RoomFiles({ room }: { room: string }): VNode {
  const [listed, setListed] = useState<Awaited<ReturnType<typeof readFiles>>>({});
  const steps = useRef(1);
  const read = useMemo(
    () =>
      coalesced(() => readFiles(room, steps.current).then(setListed, error => setListed({ fault: messageOf(error) }))),
    [room],
  );
  useEffect(() => {
    void read();
    return followRoom(room, ({ kind = '', files }) => (files || CHANGES.has(kind)) && read(), read);
  }, [read]);
  const readMore = (): void => {
    steps.current++;
    void read();
  };
  if (listed.items?.length === 0 && !listed.hasMore)
    return <Empty title={t('room-files-none')} text={t('room-files-none-text')} />;
  return (
    <>
      <ul class="room-files">
        {listed.items?.map(event => (
          <li key={event.seq}>
            <a href={`/rooms/${room}/${event.seq}`} title={t('show-in-room')}>
              <PersonName id={authorOf(event.sender)} /> · {dayAndTimeOf(Date.parse(originalTime(event)))}{' '}
              {event.imported && <ImportMark event={event} />}
            </a>
            <Files event={{ ...event, room }} among={listed.items} tabIndex={0} />
          </li>
        ))}
      </ul>
      <ListState of={listed} />
      {listed.hasMore && (
        <button type="button" class="button" onClick={readMore}>
          {t('show-further')}
        </button>
      )}
    </>
  );
}
