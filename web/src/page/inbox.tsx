// The inbox: mentions of the user and replies in their threads, from all rooms.
import { useSignalEffect } from '@preact/signals';
import { Check } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ListInboxResponseJson, MentionJson } from '../gen/hansard/v1/message_pb.ts';
import { Excerpt } from './panel/excerpt.tsx';
import { showError } from './room/actions.ts';
import { messageOf } from './room/open-room.ts';
import { RoomTitle } from './room/title.tsx';
import { navigate, queryParams } from './route.ts';
import { hasLevel3 } from './server.ts';
import { call, erased, isErased, request, roomOf, unreadInInbox } from './session.ts';
import { Icon } from './ui/icon.tsx';
import { Page } from './ui/page.tsx';
import { Empty, Failed, Loading } from './ui/states.tsx';
import { markMentionRead } from './unread.ts';
import { t } from './words.ts';
import { Unacknowledged, writingExtras } from './writing/lazy.ts';

const PAGE = 50;

function markRead({ room = '', event: { seq, threadSeq } = {}, reply }: MentionJson): Promise<unknown> {
  return reply
    ? request('MessageService/MarkRepliesRead', { room, rootSeq: threadSeq, seq })
    : markMentionRead(room, Number(seq));
}

export function Inbox(): VNode {
  const [found, setFound] = useState<MentionJson[]>();
  const [next, setNext] = useState('');
  const [isIncomplete, setIncomplete] = useState(false);
  const [failure, setFailure] = useState<{ text: string; retry: () => void }>();
  const method = hasLevel3.value ? 'MessageService/ListInbox' : 'MessageService/ListMentions';
  // Responses may arrive out of order, so use only the response to the latest request.
  const latestRequest = useRef(0);
  const read = (pageToken: string): void => {
    const requestNumber = ++latestRequest.current;
    setFailure(undefined);
    call<ListInboxResponseJson>(method, { pageSize: PAGE, pageToken }).then(
      ({ mentions = [], nextPageToken = '', incomplete = false }) => {
        if (requestNumber !== latestRequest.current) return;
        setIncomplete(incomplete);
        setFound(before => (pageToken ? [...(before ?? []), ...mentions] : mentions));
        setNext(nextPageToken);
      },
      (error: unknown) => {
        if (requestNumber === latestRequest.current)
          setFailure({ text: messageOf(error), retry: () => read(pageToken) });
      },
    );
  };
  const extras = writingExtras.value;
  const unread = unreadInInbox();
  useEffect(() => read(''), [unread, method]);
  useSignalEffect(() => {
    if (erased.value.length) setFound(now => now?.filter(({ room, event }) => !isErased(room, event?.seq)));
  });
  const onlyUnread = queryParams().has('unread');
  const unreadItems = found?.filter(({ unread }) => unread) ?? [];
  const markAllRead = async (): Promise<void> => {
    for (const mention of unreadItems) await markRead(mention);
  };
  return (
    <Page title={t('inbox')}>
      {isIncomplete && <p class="quiet">{t('inbox-incomplete')}</p>}
      {hasLevel3.value && <Unacknowledged />}
      {failure && <Failed {...failure} />}
      {!found ? (
        !failure && <Loading />
      ) : found.length ? (
        <section>
          <h2>{t('inbox-messages')}</h2>
          <div class="chips">
            <button
              type="button"
              class="chip"
              aria-pressed={onlyUnread}
              onClick={() => navigate(onlyUnread ? '/mentions' : '/mentions?unread', true)}
            >
              {t('inbox-only-unread')}
            </button>
            {hasLevel3.value && unreadItems.length > 0 && (
              <button type="button" class="chip" onClick={() => void markAllRead().catch(showError)}>
                {t('inbox-mark-read')}
              </button>
            )}
          </div>
          {onlyUnread && !unreadItems.length && <p class="quiet">{t('inbox-all-read')}</p>}
          <ul class="excerpts">
            {(onlyUnread ? unreadItems : found).map(mention => {
              const { room = '', event, unread, reply } = mention;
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
                    {unread && hasLevel3.value && (
                      <button type="button" class="link" onClick={() => void markRead(mention).catch(showError)}>
                        <Icon of={Check} size={14} /> {t('mark-room-read')}
                      </button>
                    )}
                  </Excerpt>
                )
              );
            })}
          </ul>
        </section>
      ) : (
        !failure && <Empty title={t('no-mentions')} text={t('no-mentions-text')} />
      )}
      {next && (
        <button type="button" class="button" onClick={() => read(next)}>
          {t('older')}
        </button>
      )}
    </Page>
  );
}
