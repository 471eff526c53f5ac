// Lists the guests whom the user sponsors, with the actions for each.
import './translations.ts';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { GuestJson } from '../../gen/hansard/v1/guest_pb.ts';
import { dateOf } from '../../model/time.ts';
import { expiryIn } from '../operate/last-day.tsx';
import { showError } from '../room/actions.ts';
import { canGenerateSecrets } from '../secret.ts';
import { request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { byName, nameOf, stripBidi } from '../ui/name.ts';
import { t } from '../words.ts';
import { Delivery, type DeliveryMethod } from './delivery.tsx';
import { ExpiryField } from './expiry-field.tsx';
import { hasEnded, readSponsorship, type Sponsorship } from './sponsored.ts';

export function GuestList(): VNode | null {
  const [sponsorship, setSponsorship] = useState<Sponsorship>();
  const reload = (): void => void readSponsorship().then(setSponsorship, showError);
  useEffect(reload, []);
  if (!sponsorship || !(sponsorship.mayInvite || sponsorship.guests.length)) return null;
  const guests = sponsorship.guests.toSorted(
    ({ person: a = {} }, { person: b = {} }) => Number(hasEnded(a)) - Number(hasEnded(b)) || byName(a, b),
  );
  return (
    <section class="guests" aria-label={t('guests-title')}>
      <h2>{t('guests-title')}</h2>
      {sponsorship.mayInvite && <p class="quiet">{t('guests-text')}</p>}
      <ul class="lines">
        {guests.map(guest => (
          <GuestLine key={guest.person?.id} guest={guest} sponsorship={sponsorship} onChange={reload} />
        ))}
      </ul>
    </section>
  );
}

function stateOf({ person = {}, emailWaiting, linkExpires }: GuestJson): string {
  if (hasEnded(person)) return 'ended';
  if (!person.invitationPending) return 'active';
  if (emailWaiting) return 'queued';
  return linkExpires ? 'invited' : 'no-link';
}

interface Props {
  guest: GuestJson;
  sponsorship: Sponsorship;
  onChange: () => void;
}

function GuestLine({ guest, sponsorship: { mayInvite, maxDays, url }, onChange }: Props): VNode {
  const [method, setMethod] = useState<DeliveryMethod>();
  const { person = {} } = guest;
  const [name, isEnded] = [nameOf(person), hasEnded(person)];
  const mayDeliver = mayInvite && person.invitationPending && !isEnded;
  const setEnd = (ends?: string): Promise<unknown> => request('GuestService/SetGuestEnd', { person: person.id, ends });
  const close = (): void => {
    setMethod(undefined);
    onChange();
  };
  // An account ends at midnight, so its last day is the one before.
  const lastDay = person.ends && t('guest-until', { day: dateOf(Date.parse(person.ends) - 1) });
  return (
    <li>
      <Avatar id={person.id ?? ''} />
      <div>
        <strong>{name}</strong>
        <span class="tag">{t('guest-state', { state: stateOf(guest) })}</span>
        <small>{[stripBidi(person.organisation ?? ''), person.email, lastDay].filter(Boolean).join(' · ')}</small>
        <div class="guest-actions">
          {mayInvite && (
            <FormDialog
              title={t(isEnded ? 'guest-reactivate' : 'guest-extend')}
              action={t('save')}
              isLink
              submit={form => setEnd(expiryIn(form))}
              onDone={onChange}
            >
              <p>{name}</p>
              <ExpiryField days={maxDays} maxDays={maxDays} />
            </FormDialog>
          )}
          {!isEnded && (
            <FormDialog title={t('guest-end')} action={t('guest-end')} isLink submit={() => setEnd()} onDone={onChange}>
              <p>{t('guest-end-text', { name })}</p>
            </FormDialog>
          )}
          {mayDeliver && (
            <button type="button" class="link" onClick={() => setMethod('email')}>
              {t('guest-send-again')}
            </button>
          )}
          {mayDeliver && canGenerateSecrets && (
            <button type="button" class="link" onClick={() => setMethod('link')}>
              {t('guest-new-link')}
            </button>
          )}
        </div>
      </div>
      {method && (
        <Dialog title={t('guest-invitation', { name })} onClose={close}>
          <div class="fields">
            <Delivery guest={person} url={url} method={method} onClose={close} />
          </div>
        </Dialog>
      )}
    </li>
  );
}
