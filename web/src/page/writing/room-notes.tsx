// Notes above and below a room's messages that few visits need.
import type { VNode } from 'preact';
import { HISTORY_UNAVAILABLE } from '../../session/fault.ts';
import type { Room } from '../../shared/messages.ts';
import { showError } from '../room/actions.ts';
import type { OpenRoom } from '../room/open-room.ts';
import { request } from '../session.ts';
import { t, translateReason } from '../words.ts';

/** Says that archived history is unavailable, while the list shows the rest. */
export function HistoryUnavailable({ open }: { open: OpenRoom }): VNode | undefined {
  const retry = open.retryArchive.value;
  return (
    retry && (
      <p class="outside" role="status">
        {translateReason(HISTORY_UNAVAILABLE)}
        <button type="button" class="link" onClick={retry}>
          {t('try-again')}
        </button>
      </p>
    )
  );
}

export function Archived({ room }: { room: Room }): VNode {
  const isOwner = room.role === 'ROLE_OWNER';
  const unarchive = (): void =>
    void request('RoomService/ArchiveRoom', { room: room.id, unarchive: true }).catch(showError);
  return (
    <p class="closed-note">
      {t('archived-note')}{' '}
      {isOwner ? (
        <button type="button" class="link" onClick={unarchive}>
          {t('unarchive-room')}
        </button>
      ) : (
        t('archived-ask')
      )}
    </p>
  );
}
