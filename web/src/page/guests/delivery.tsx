// Delivers a guest's invitation when it is shown: by e-mail, or as a link for the sponsor to pass on.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { messageOf } from '../room/open-room.ts';
import { canGenerateSecrets, generateSecret } from '../secret.ts';
import { request } from '../session.ts';
import { nameOf } from '../ui/name.ts';
import { OnceShown } from '../ui/once-shown.tsx';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { readGuest } from './sponsored.ts';

const POLL_MS = 1000;
/** A running digest worker takes an e-mail within a few seconds. */
const MAX_POLLS = 15;

export type DeliveryMethod = 'email' | 'link';

interface Props {
  guest: PersonJson;
  /** The URL at which guests sign in. */
  url: string;
  method: DeliveryMethod;
  onClose: () => void;
}

export function Delivery({ guest, url, method, onClose }: Props): VNode {
  const [isLink, setLink] = useState(method === 'link');
  return isLink ? (
    <Link guest={guest} url={url} />
  ) : (
    <Email guest={guest} onLink={() => setLink(true)} onClose={onClose} />
  );
}

function Link({ guest, url }: Pick<Props, 'guest' | 'url'>): VNode {
  const [link, setLink] = useState('');
  const [fault, setFault] = useState('');
  useEffect(() => {
    const create = async (): Promise<void> => {
      const { text, hash } = await generateSecret();
      await request('GuestService/SendGuestInvitation', { person: guest.id, secretHash: hash });
      setLink(`${url}/join#${text}`);
    };
    create().catch(error => setFault(messageOf(error)));
  }, []);
  if (fault) {
    return (
      <p class="fault" role="alert">
        {fault}
      </p>
    );
  }
  if (!link) return <Loading />;
  return <OnceShown text={link} hint={t('guest-link', { name: nameOf(guest) })} />;
}

function Email({ guest, onLink, onClose }: Pick<Props, 'guest' | 'onClose'> & { onLink: () => void }): VNode {
  const [state, setState] = useState<'sending' | 'sent' | 'queued'>('sending');
  const [fault, setFault] = useState('');
  useEffect(() => {
    let isShown = true;
    const send = async (): Promise<void> => {
      await request('GuestService/SendGuestInvitation', { person: guest.id });
      for (let polls = 0; polls < MAX_POLLS; polls++) {
        await new Promise(resolve => setTimeout(resolve, POLL_MS));
        if (!isShown) return;
        if (!(await readGuest(guest.id))?.emailWaiting) return setState('sent');
      }
      setState('queued');
    };
    send().catch(error => setFault(messageOf(error)));
    return () => {
      isShown = false;
    };
  }, []);
  return (
    <>
      {fault ? (
        <p class="fault" role="alert">
          {fault}
        </p>
      ) : (
        <p role="status">{t('guest-email', { state, email: guest.email ?? '' })}</p>
      )}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {t('close')}
        </button>
        {(fault || state === 'queued') && canGenerateSecrets && (
          <button type="button" class="button primary" onClick={onLink}>
            {t('guest-link-instead')}
          </button>
        )}
      </footer>
    </>
  );
}
