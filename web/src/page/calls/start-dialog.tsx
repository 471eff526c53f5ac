import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { StartCallResponseJson } from '../../gen/hansard/v1/call_pb.ts';
import { timeOf } from '../../model/time.ts';
import { Refused } from '../../session/fault.ts';
import { clusterNow } from '../../shared/clock.ts';
import { isDm } from '../../shared/messages.ts';
import { PersonSummary } from '../people.tsx';
import { preferences, setPreferences } from '../preferences.ts';
import { messageOf, openedRoom } from '../room/open-room.ts';
import { titleOf } from '../room/title.tsx';
import { request, roomOf } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { t } from '../words.ts';
import { join } from './join.tsx';
import { callSettings, startingCall } from './lazy.ts';

/** The end of a call is not reported, so a call is assumed to be active for this long. */
const RECENT_MS = 15 * 60_000;

function close(): void {
  startingCall.value = '';
}

export function StartDialog({ room: id }: { room: string }): VNode | null {
  const { provider = '', linkHosts = [] } = callSettings.value ?? {};
  const [bringsLink, setBringsLink] = useState(!provider);
  const [isBusy, setBusy] = useState(false);
  const [fault, setFault] = useState('');
  const room = roomOf(id).value;
  if (!room) return null;
  const recent = openedRoom(id)?.rows.value.findLast(
    ({ event, redacted, time }) => event.call && !redacted && clusterNow() - time < RECENT_MS,
  );
  const hosts = linkHosts.join(', ');
  const start = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const link = String(new FormData(event.currentTarget as HTMLFormElement).get('link') ?? '');
    setBusy(true);
    try {
      const { commit = {} } = await request<StartCallResponseJson>('MessageService/StartCall', { room: id, link });
      if (link) setPreferences({ meetingLink: link });
      close();
      await join(commit);
    } catch (error) {
      const isWrongLink = error instanceof Refused && error.fault.reason === 'INVALID_ARGUMENT';
      setFault(isWrongLink ? t('call-link-wrong', { hosts }) : messageOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={t(isDm(room) ? 'call-with' : 'call-in', { name: titleOf(room) })} onClose={close}>
      <form class="fields call-form" onSubmit={event => void start(event)}>
        {room.peer && <PersonSummary id={room.peer} />}
        <p>{t(isDm(room) ? 'call-rings' : 'call-invites')}</p>
        {recent && (
          <button
            type="button"
            class="button"
            onClick={() => {
              close();
              void join(recent.event);
            }}
          >
            {t('call-join-recent', { time: timeOf(recent.time) })}
          </button>
        )}
        {bringsLink && (
          <label>
            {t('call-link', { hosts })}
            <input name="link" type="url" required defaultValue={preferences.peek().meetingLink} />
          </label>
        )}
        {provider && hosts && (
          <button type="button" class="link" onClick={() => setBringsLink(!bringsLink)}>
            {bringsLink ? t('call-use-provider', { host: provider }) : t('call-use-link')}
          </button>
        )}
        <small>{t('call-recorded')}</small>
        {fault && (
          <p class="fault" role="alert">
            {fault}
          </p>
        )}
        <footer>
          <button type="button" class="button" onClick={close}>
            {t('cancel')}
          </button>
          <button type="submit" class="button primary" autofocus disabled={isBusy}>
            {t('call-start')}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
