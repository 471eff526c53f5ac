// The search hits, each with an excerpt. The arrow keys move between them, and Enter opens a hit in its room.
import { MessageSquareReply, Paperclip } from 'lucide';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { SearchHitJson } from '../../gen/hansard/v1/search_pb.ts';
import { captionOf } from '../../model/files.ts';
import { originalTime } from '../../model/imported.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import type { Room } from '../../shared/messages.ts';
import { cameFrom } from '../came-from.ts';
import { titleOf } from '../room/title.tsx';
import { roomOf } from '../session.ts';
import { Avatar, authorOf, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { focusNext } from '../ui/keys.ts';
import { stripBidi } from '../ui/name.ts';
import { t } from '../words.ts';
import { ImportMark } from '../writing/lazy.ts';
import { opened } from './results.ts';
import { Snippet } from './snippet.tsx';

interface Props {
  hits: SearchHitJson[];
  address: string;
  /** Focuses the search field. Called on moving up from the first hit. */
  toField: () => void;
}

export function Hits({ hits, address, toField }: Props): VNode {
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    const { path } = opened;
    const before = path && list.current?.querySelector<HTMLElement>(`[href="${CSS.escape(path)}"]`);
    if (before) requestAnimationFrame(() => before.focus());
  }, []);
  const key = (event: KeyboardEvent): void => {
    const isFirst = document.activeElement === list.current?.querySelector('a');
    if (event.key !== 'ArrowUp' || !isFirst) return focusNext(event, list.current, 'a');
    event.preventDefault();
    toField();
  };
  return (
    <ul ref={list} class="hits" aria-label={t('found')} onKeyDown={key}>
      {hits.map(hit => {
        const { room = '', seq = '' } = hit.event ?? {};
        const path = `/rooms/${room}/${seq}`;
        const open = (): void => {
          opened.path = path;
          cameFrom.value = { room, address };
        };
        return (
          <li key={path}>
            <a href={path} onClick={open}>
              <Hit hit={hit} />
            </a>
          </li>
        );
      })}
    </ul>
  );
}

/** Returns the room's name, or a description of the DM. */
function roomLabel(room: Room, sender: string): string {
  if (!room.peer) return titleOf(room);
  return room.peer === sender ? t('direct-talk') : t('direct-with', { name: titleOf(room) });
}

function Hit({ hit: { event = {}, excerpt = [] } }: { hit: SearchHitJson }): VNode {
  const { room = '', text = '', threadSeq, files = [] } = event;
  const sender = authorOf(event.sender);
  const time = originalTime(event);
  const known = roomOf(room).value;
  return (
    <>
      <Avatar id={sender} />
      <div>
        <p class="where">
          <strong>
            <PersonName id={sender} />
          </strong>
          <span>
            {known && `${roomLabel(known, sender)} · `}
            <time dateTime={time}>{dayAndTimeOf(Date.parse(time))}</time>
          </span>
          {event.imported && <ImportMark event={event} />}
          {threadSeq && threadSeq !== '0' && (
            <span title={t('in-thread')}>
              <Icon of={MessageSquareReply} size={14} />
              <span class="unseen">{t('in-thread')}</span>
            </span>
          )}
        </p>
        {captionOf(text, files) && (
          <p dir="auto">
            <Snippet text={text} excerpt={excerpt} />
          </p>
        )}
        {files.map(({ name }, at) => (
          <span key={at} class="hit-file">
            <Icon of={Paperclip} size={14} /> <span class="name">{stripBidi(name ?? '')}</span>
          </span>
        ))}
      </div>
    </>
  );
}
