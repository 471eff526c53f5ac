// What was said to the reader, over all rooms.
import { useSignalEffect } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListMentionsResponseJson, MentionJson } from '../gen/hansard/v1/message_pb.ts';
import { Excerpt } from './panel/pins.tsx';
import { tell } from './room/actions.ts';
import { titleOf } from './room/title.tsx';
import { call, erased, isErased, roomOf, unreadMentions } from './session.ts';
import { Page } from './ui/page.tsx';
import { Empty, Loading } from './ui/states.tsx';
import { t } from './words.ts';

const PAGE = 50;

export function Mentions(): VNode {
  const [found, setFound] = useState<MentionJson[]>();
  const [next, setNext] = useState('');
  const read = (pageToken: string): void => {
    call<ListMentionsResponseJson>('MessageService/ListMentions', { pageSize: PAGE, pageToken }).then(
      ({ mentions = [], nextPageToken = '' }) => {
        setFound(before => (pageToken ? [...(before ?? []), ...mentions] : mentions));
        setNext(nextPageToken);
      },
      tell,
    );
  };
  const unread = unreadMentions();
  useEffect(() => read(''), [unread]);
  useSignalEffect(() => {
    if (erased.value.length) setFound(now => now?.filter(({ room, event }) => !isErased(room, event?.seq)));
  });
  return (
    <Page title={t('mentions')}>
      {!found ? (
        <Loading />
      ) : found.length ? (
        <ul class="excerpts">
          {found.map(({ room = '', event, unread }) => {
            const known = roomOf(room).value;
            return (
              event && (
                <Excerpt
                  key={`${room}/${event.seq}`}
                  event={{ ...event, room }}
                  where={known && (known.peer ? t('direct-talk') : titleOf(known))}
                  isNew={unread}
                />
              )
            );
          })}
        </ul>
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
