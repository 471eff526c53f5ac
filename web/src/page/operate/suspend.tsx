// Handles an abusive account: first suspends it, then deletes the messages that it sent.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type {
  ListSentResponseJson,
  RedactSentResponseJson,
  SentInRoomJson,
  StoppedSendingJson,
} from '../../gen/hansard/v1/operator_pb.ts';
import { dayAndTimeOf } from '../../model/time.ts';
import { messageOf } from '../room/open-room.ts';
import { call, personOf, request } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';

/**
 * Messages from this long before the spam throttle blocked the sender are included, because the abuse began earlier.
 */
const LOOKBACK_MS = 3_600_000;

interface Props {
  stopped: StoppedSendingJson;
  onClose: () => void;
}

export function SuspendDialog({ stopped: { person = '', since: stopped = '' }, onClose }: Props): VNode {
  const [reason, setReason] = useState('');
  const [isSuspended, setSuspended] = useState(false);
  const [fault, setFault] = useState('');
  const name = nameOf(personOf(person).value);
  const since = new Date(Date.parse(stopped) - LOOKBACK_MS).toISOString();
  const suspend = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const typedReason = String(new FormData(event.currentTarget as HTMLFormElement).get('reason')).trim();
    setReason(typedReason);
    setFault('');
    try {
      await request('OperatorService/CutPerson', { person, reason: typedReason });
      setSuspended(true);
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <Dialog title={t('cut-off-person', { name })} onClose={onClose}>
      {isSuspended ? (
        <Sent person={person} since={since} reason={reason} onClose={onClose} />
      ) : (
        <form class="fields" onSubmit={event => void suspend(event)}>
          <p>{t('cut-off-text')}</p>
          <label>
            {t('cut-off-why')}
            <input name="reason" required maxlength={1024} autocomplete="off" autofocus />
          </label>
          {fault && (
            <p class="fault" role="alert">
              {fault}
            </p>
          )}
          <footer>
            <button type="button" class="button" onClick={onClose}>
              {t('cancel')}
            </button>
            <button type="submit" class="button danger">
              {t('cut-off-now')}
            </button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}

type Page = (ListSentResponseJson | RedactSentResponseJson) & { rooms?: SentInRoomJson[] };

/** Fetches all pages of a user's sent messages, and reports the accumulated result after each page. */
async function fetchAllPages(
  method: string,
  body: object,
  onProgress: (rooms: SentInRoomJson[]) => void,
): Promise<void> {
  const rooms: SentInRoomJson[] = [];
  let pageToken = '';
  do {
    const page: Page = await call<Page>(`OperatorService/${method}`, { ...body, pageToken });
    rooms.push(...(page.rooms ?? []));
    onProgress([...rooms]);
    pageToken = page.nextPageToken ?? '';
  } while (pageToken);
}

const messagesIn = (rooms: readonly SentInRoomJson[]): number =>
  rooms.reduce((sum, { seqs = [] }) => sum + seqs.length, 0);

function Sent({
  person,
  since,
  reason,
  onClose,
}: {
  person: string;
  since: string;
  reason: string;
  onClose: () => void;
}): VNode {
  const [sent, setSent] = useState<SentInRoomJson[]>();
  const [isRead, setRead] = useState(false);
  const [redacted, setRedacted] = useState<SentInRoomJson[]>();
  const [fault, setFault] = useState('');
  const failed = (error: unknown): void => setFault(messageOf(error));
  useEffect(() => {
    fetchAllPages('ListSent', { person, since }, setSent).then(() => setRead(true), failed);
  }, [person, since]);
  if (!sent && !fault) return <Loading />;
  const all = messagesIn(sent ?? []);
  const done = redacted && messagesIn(redacted);
  return (
    <>
      <p role="status">
        {t('cut-off-sent', { messages: all, talks: sent?.length ?? 0, since: dayAndTimeOf(Date.parse(since)) })}{' '}
        {done !== undefined && t('cut-off-redacted', { done, all })}
      </p>
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {t('close')}
        </button>
        {all > 0 && (
          <button
            type="button"
            class="button danger"
            disabled={!isRead || (redacted !== undefined && !fault)}
            onClick={() => {
              setFault('');
              setRedacted([]);
              fetchAllPages('RedactSent', { person, since, reason }, setRedacted).catch(failed);
            }}
          >
            {t('cut-off-redact')}
          </button>
        )}
      </footer>
    </>
  );
}
