// Controls for following a thread, which adds its replies to the inbox.

import { Bell, BellOff } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ListThreadResponseJson } from '../../gen/hansard/v1/message_pb.ts';
import type { Entry } from '../../model/timeline.ts';
import { showError, threadOf } from '../room/actions.ts';
import type { OpenRoom } from '../room/open-room.ts';
import { call, me, request, threadChanges } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { MenuItem } from '../ui/popup.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';

/**
 * Whether the user follows the thread, or undefined until loaded. Replying follows it, so a new `ownLast` seq reloads
 * this.
 */
function useFollowing(room: string, rootSeq: string, ownLast = 0): boolean | undefined {
  const [isFollowing, setFollowing] = useState<boolean>();
  useEffect(() => {
    let isCurrent = true;
    call<ListThreadResponseJson>('MessageService/ListThread', { room, rootSeq, pageSize: 1 }).then(
      ({ following = false }) => isCurrent && setFollowing(following),
      () => undefined,
    );
    return () => {
      isCurrent = false;
    };
  }, [room, rootSeq, ownLast, threadChanges.value]);
  return isFollowing;
}

const follow = (room: string, rootSeq: string, stop: boolean): Promise<unknown> =>
  request('MessageService/FollowThread', { room, rootSeq, stop });

export function FollowBar({ open }: { open: OpenRoom }): VNode {
  const root = String(open.root);
  const ownLast = open.rows.value.findLast(({ event }) => event.sender === me.value);
  const isFollowing = useFollowing(open.id, root, ownLast?.seq);
  return (
    <div class="follow-bar">
      {isFollowing !== undefined && (
        <>
          <small role="status">{t(isFollowing ? 'follow-on' : 'follow-off')}</small>
          <button type="button" class="button" onClick={() => void follow(open.id, root, isFollowing).catch(showError)}>
            <Icon of={isFollowing ? BellOff : Bell} size={16} /> {t(isFollowing ? 'follow-stop' : 'follow-start')}
          </button>
        </>
      )}
    </div>
  );
}

export function FollowItem({ entry, closing }: { entry: Entry; closing: (action: () => void) => () => void }): VNode {
  const { room = '', sender } = entry.event;
  const threadSeq = String(threadOf(entry));
  // The menu is positioned by its height, so show the item immediately, with a guess at the state.
  const isFollowing = useFollowing(room, threadSeq) ?? [sender, ...(entry.thread?.people ?? [])].includes(me.value);
  const toggle = (): void =>
    void follow(room, threadSeq, isFollowing).then(
      () => showToast(t(isFollowing ? 'follow-off' : 'follow-on')),
      showError,
    );
  return (
    <MenuItem icon={<Icon of={isFollowing ? BellOff : Bell} />} onClick={closing(toggle)}>
      {t(isFollowing ? 'follow-stop-item' : 'follow-start-item')}
    </MenuItem>
  );
}
