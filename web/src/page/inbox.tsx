// What was said to the reader, over all rooms: mentions, and replies in their threads.
import { useSignalEffect } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ListInboxResponseJson, MentionJson } from '../gen/hansard/v1/message_pb.ts';
import { Excerpt } from './panel/pins.tsx';
import { tell } from './room/actions.ts';
import { RoomTitle } from './room/title.tsx';
import { hasLevel3 } from './server.ts';
import { call, erased, isErased, roomOf, unreadInInbox } from './session.ts';
import { Page } from './ui/page.tsx';
import { Empty, Loading } from './ui/states.tsx';
import { t } from './words.ts';
import { Unacknowledged, writingExtras } from './writing/lazy.ts';

const PAGE = 50;

export function Inbox(): VNode {
  const [found, setFound] = useState<MentionJson[]>();
  const [next, setNext] = useState('');
  const [isIncomplete, setIncomplete] = useState(false);
  const method = hasLevel3.value ? 'MessageService/ListInbox' : 'MessageService/ListMentions';
  // Answers may overtake each other, and only the one to the last question counts.
  const lastAsked = useRef(0);
  const read = (pageToken: string): void => {
    const asked = ++lastAsked.current;
    call<ListInboxResponseJson>(method, { pageSize: PAGE, pageToken }).then(
      ({ mentions = [], nextPageToken = '', incomplete = false }) => {
        if (asked !== lastAsked.current) return;
        setIncomplete(incomplete);
        setFound(before => (pageToken ? [...(before ?? []), ...mentions] : mentions));
        setNext(nextPageToken);
      },
      tell,
    );
  };
  const extras = writingExtras.value;
  const unread = unreadInInbox();
  useEffect(() => read(''), [unread, method]);
  useSignalEffect(() => {
    if (erased.value.length) setFound(now => now?.filter(({ room, event }) => !isErased(room, event?.seq)));
  });
  return (
    <Page title={t('inbox')}>
      {isIncomplete && <p class="quiet">{t('inbox-incomplete')}</p>}
      {hasLevel3.value && <Unacknowledged />}
      {!found ? (
        <Loading />
      ) : found.length ? (
        <section>
          <h2>{t('inbox-messages')}</h2>
          <ul class="excerpts">
            {found.map(({ room = '', event, unread, reply }) => {
              const known = roomOf(room).value;
              return (
                event && (
                  <Excerpt
                    key={`${room}/${event.seq}`}
                    event={{ ...event, room }}
                    where={t(reply ? 'inbox-reply' : 'inbox-mention', {
                      room: known?.peer ? t('direct-talk') : RoomTitle.text(room),
                    })}
                    isNew={unread}
                  >
                    {event.threadSeq && extras && <extras.InReplyTo room={room} threadSeq={event.threadSeq} />}
                  </Excerpt>
                )
              );
            })}
          </ul>
        </section>
      ) : (
        <Empty title={t('no-mentions')} text={t('no-mentions-text')} />
      )}
      {next && (
        <button type="button" class="button" onClick={() => read(next)}>
          {t('older')}
        </button>
      )}
    </Page>
  );
}
