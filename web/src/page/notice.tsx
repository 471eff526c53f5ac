// Shows the company's notice that conversations are recorded. Users must accept it before they can send messages.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GetNoticeResponseJson } from '../gen/hansard/v1/audit_pb.ts';
import { dateOf } from '../model/time.ts';
import { generateId } from '../shared/id.ts';
import { messageOf } from './room/open-room.ts';
import { begin, signOut } from './session.ts';
import { Card } from './sign-in.tsx';
import { callWithoutSession } from './sign-in-methods.ts';
import { Loading } from './ui/states.tsx';
import { Text } from './ui/text.tsx';
import { t } from './words.ts';

/** The delay before reconnecting. Routers learn that the notice was accepted within a second. */
const RETRY_MS = 500;

export function Notice(): VNode {
  const [attempt, setAttempt] = useState(0);
  const [found, setFound] = useState<GetNoticeResponseJson>();
  const [fault, setFault] = useState('');
  useEffect(() => {
    callWithoutSession<GetNoticeResponseJson>('AuditService/GetNotice', {}).then(
      response => {
        setFound(response);
        // The notice was accepted in another window, or withdrawn.
        if (!response.notice || response.accepted) setTimeout(begin, RETRY_MS);
      },
      error => setFault(messageOf(error)),
    );
  }, [attempt]);
  const { version = '', text = '', published = '' } = found?.notice ?? {};
  const accept = async (): Promise<void> => {
    setFault('');
    try {
      await callWithoutSession('AuditService/AcceptNotice', { requestId: generateId(), version });
      begin();
    } catch (error) {
      setFault(messageOf(error));
      // A newer notice may have been published.
      setAttempt(attempt + 1);
    }
  };
  if (!found && !fault) return <Loading />;
  return (
    <Card title={t('notice-title')}>
      {found && (
        <>
          {/* A scrollable region must be focusable. */}
          <section class="text notice" tabIndex={0} aria-label={t('notice-title')}>
            <Text text={text} />
          </section>
          <small>{t('notice-since', { version, day: dateOf(Date.parse(published)) })}</small>
        </>
      )}
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <button type="button" class="button primary" onClick={() => void (found ? accept() : setAttempt(attempt + 1))}>
        {t(found ? 'notice-accept' : 'try-again')}
      </button>
      <button type="button" class="button" onClick={signOut}>
        {t('sign-out')}
      </button>
    </Card>
  );
}
