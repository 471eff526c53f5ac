// Lists the conversations that an auditor's scopes cover.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { LookJson, ScopedRoomJson } from '../../gen/hansard/v1/audit_pb.ts';
import { matches } from '../../model/find.ts';
import { dateOf } from '../../model/time.ts';
import { messageOf } from '../room/open-room.ts';
import { RoomIcon } from '../room/title.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { auditSearch } from './audit-search.ts';
import { WithAuditedAccess } from './audited-access.tsx';
import { conversationName } from './conversation-name.ts';
import { AuditSearchForm, AuditSearchResults } from './find.tsx';
import { prefetchPeople, readAll } from './pages.ts';

export function Conversations(): VNode {
  return <WithAuditedAccess>{look => <List look={look} />}</WithAuditedAccess>;
}

/**
 * The conversation list, cached per audited access for name look-ups and navigation. A new access reloads it, which is
 * logged.
 */
let cache: { look: LookJson; rooms: Promise<ScopedRoomJson[]> } | undefined;

export async function findConversation(look: LookJson, room: string): Promise<ScopedRoomJson | undefined> {
  return (await readConversations(look)).find(item => item.room === room);
}

function readConversations(look: LookJson): Promise<ScopedRoomJson[]> {
  if (cache?.look === look) return cache.rooms;
  const rooms = readAll<ScopedRoomJson>('ListScopedRooms', 'rooms', { look });
  cache = { look, rooms };
  rooms.then(
    found => prefetchPeople(found.flatMap(({ pair = [] }) => pair)),
    () => {
      cache = undefined;
    },
  );
  return rooms;
}

/** Shows a conversation's name, even if the auditor is not a member. */
export function ConversationName({ look, room }: { look: LookJson; room: string }): VNode {
  const [conversation, setConversation] = useState<ScopedRoomJson>();
  useEffect(() => {
    findConversation(look, room).then(setConversation, () => undefined);
  }, [look, room]);
  return <span title={room}>{conversation ? conversationName(conversation) : room.slice(0, 8)}</span>;
}

function List({ look }: { look: LookJson }): VNode {
  const [rooms, setRooms] = useState<ScopedRoomJson[]>();
  const [query, setQuery] = useState('');
  const [fault, setFault] = useState('');
  useEffect(() => {
    readConversations(look).then(setRooms, error => setFault(messageOf(error)));
  }, [look]);
  if (fault) return <Empty title={t('cannot-show')} text={fault} />;
  if (!rooms) return <Loading />;
  if (!rooms.length) return <Empty title={t('no-talks')} text={t('no-talks-text')} />;
  const found = rooms
    .filter(room => matches(conversationName(room), query))
    .sort((a, b) => conversationName(a).localeCompare(conversationName(b)));
  if (auditSearch.value) {
    return (
      <>
        <AuditSearchForm look={look} />
        <AuditSearchResults look={look} found={auditSearch.value} conversations={rooms} />
      </>
    );
  }
  return (
    <>
      <AuditSearchForm look={look} />
      <input
        type="search"
        aria-label={t('filter-talks')}
        placeholder={t('filter-talks')}
        value={query}
        onInput={event => setQuery(event.currentTarget.value)}
      />
      <ul class="lines">
        {found.map(conversation => (
          <li key={conversation.room}>
            <RoomIcon
              room={{ peer: conversation.pair?.[0] ?? '', visibility: conversation.visibility ?? 'VISIBILITY_PRIVATE' }}
            />
            <div>
              <a href={`/record/talks/${conversation.room}`}>{conversationName(conversation)}</a>
              <small>
                {[
                  t('members', { members: Number(conversation.members ?? 0) }),
                  conversation.created && t('since-day', { day: dateOf(Date.parse(conversation.created)) }),
                  t('entries', { entries: Number(conversation.headSeq ?? 0) }),
                ]
                  .filter(Boolean)
                  .join(' · ')}
              </small>
            </div>
          </li>
        ))}
      </ul>
      {!found.length && <p class="quiet">{t('nothing-found')}</p>}
    </>
  );
}
