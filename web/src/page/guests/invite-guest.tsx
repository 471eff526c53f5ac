// Invites an external user to a room, with the current user as their sponsor.
import './translations.ts';
import { MailPlus } from 'lucide';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { expiryIn } from '../operate/last-day.tsx';
import { showError } from '../room/actions.ts';
import { membersOf, readMembers } from '../room/members.ts';
import { canGenerateSecrets } from '../secret.ts';
import { peekPerson } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Form } from '../ui/form-dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { nameOf } from '../ui/name.ts';
import { t } from '../words.ts';
import { type AddedGuest, addGuest } from './add-guest.ts';
import { Delivery, type DeliveryMethod } from './delivery.tsx';
import { ExpiryField } from './expiry-field.tsx';
import { RoomAccessForm } from './room-access.tsx';
import { hasEnded, readGuestPage, readSponsorship, type Sponsorship } from './sponsored.ts';

const DEFAULT_DAYS = 30;

interface Context extends Sponsorship {
  room: string;
  /** The organisation of the room's guests. Empty if it has none. */
  organisation: string;
  /** The e-mail domains of those guests. */
  domains: string[];
}

const domainOf = (address = ''): string => /@([^@]+)$/.exec(address.trim().toLowerCase())?.[1] ?? '';

/** Renders nothing unless the policy lets the user invite guests. */
export function InviteGuest({ room }: { room: string }): VNode | null {
  const [mayInvite, setMayInvite] = useState(false);
  const [context, setContext] = useState<Context>();
  useEffect(() => {
    readGuestPage().then(page => setMayInvite(page.mayInvite ?? false), showError);
  }, []);
  if (!mayInvite) return null;
  return (
    <>
      <button
        type="button"
        class="button invite-guest"
        onClick={() => void readContext(room).then(setContext, showError)}
      >
        <Icon of={MailPlus} size={16} /> {t('guest-invite')}
      </button>
      {context && <GuestDialog context={context} onClose={() => setContext(undefined)} />}
    </>
  );
}

async function readContext(room: string): Promise<Context> {
  const [sponsorship] = await Promise.all([readSponsorship(), readMembers(room)]);
  const own = new Map(sponsorship.guests.map(({ person }) => [person?.id, person]));
  const members = membersOf(room).map(({ id }) => own.get(id) ?? peekPerson(id));
  const guests = members.filter(member => member?.organisation);
  const domains = guests.map(guest => domainOf(guest?.email || guest?.userName));
  return { ...sponsorship, room, organisation: guests[0]?.organisation ?? '', domains };
}

function GuestDialog({ context, onClose }: { context: Context; onClose: () => void }): VNode {
  const [added, setAdded] = useState<AddedGuest & { method: DeliveryMethod }>();
  const [isRequested, setRequested] = useState(false);
  const { room, url } = context;
  const submit = async (form: FormData): Promise<void> => {
    const text = (field: string): string => String(form.get(field)).trim();
    const fields = { name: text('name'), email: text('email'), organisation: text('organisation') };
    const result = await addGuest(room, { ...fields, ends: expiryIn(form) ?? '' });
    setAdded({ ...result, method: form.get('method') === 'link' ? 'link' : 'email' });
  };
  const step = (): VNode => {
    if (!added) {
      return (
        <Form action={t('invite')} submit={submit} onCancel={onClose}>
          <GuestFields {...context} />
        </Form>
      );
    }
    const { guest, needsApproval, method } = added;
    if (needsApproval && !isRequested)
      return (
        <RoomAccessForm room={room} person={guest.id ?? ''} onDone={() => setRequested(true)} onCancel={onClose} />
      );
    return (
      <div class="fields">
        <p>{t(needsApproval ? 'access-requested' : 'guest-added', { name: nameOf(guest) })}</p>
        {guest.invitationPending ? (
          <Delivery guest={guest} url={url} method={method} onClose={onClose} />
        ) : (
          <>
            <p>{t('guest-has-account')}</p>
            <footer>
              <button type="button" class="button" onClick={onClose}>
                {t('close')}
              </button>
            </footer>
          </>
        )}
      </div>
    );
  };
  return (
    <Dialog title={t('guest-invite')} onClose={onClose}>
      {step()}
    </Dialog>
  );
}

/** Returns the organisation of the sponsor's current guest at this address, unless it is the room's. */
function otherOrganisation({ organisation, guests }: Context, email: string): string {
  const known = guests
    .map(({ person = {} }) => person)
    .filter(it => it.email?.toLowerCase() === email && !hasEnded(it));
  const isOfRoom = known.some(it => it.organisation?.toLowerCase() === organisation.toLowerCase());
  return organisation && !isOfRoom ? (known[0]?.organisation ?? '') : '';
}

/** The room decides the organisation, so an address in another domain than its guests' needs a confirmation. */
function DomainCheck({ organisation }: { organisation: string }): VNode {
  const [isConfirmed, setConfirmed] = useState(false);
  return (
    <label class="choice-line">
      <input
        type="checkbox"
        ref={box => box?.setCustomValidity(isConfirmed ? '' : t('guest-other-domain'))}
        onChange={event => setConfirmed(event.currentTarget.checked)}
      />
      <span>
        {t('guest-confirm', { organisation })}
        <small class="fault">{t('guest-other-domain')}</small>
      </span>
    </label>
  );
}

function GuestFields(context: Context): VNode {
  const { organisation, domains, maxDays } = context;
  const [email, setEmail] = useState('');
  const other = otherOrganisation(context, email);
  const conflict = other && t('guest-of-other', { other });
  const isUnfamiliar = organisation && domainOf(email) && !domains.includes(domainOf(email));
  return (
    <>
      <label>
        {t('profile-name')}
        <input name="name" required pattern=".*\S.*" maxlength={128} autocomplete="off" autofocus />
      </label>
      <label>
        {t('email')}
        <input
          name="email"
          type="email"
          required
          maxlength={254}
          autocomplete="off"
          ref={field => field?.setCustomValidity(conflict)}
          onInput={event => setEmail(event.currentTarget.value.trim().toLowerCase())}
        />
        {conflict && <small class="fault">{conflict}</small>}
      </label>
      <label>
        {t('guest-organisation')}
        <input
          name="organisation"
          required
          pattern=".*\S.*"
          maxlength={128}
          autocomplete="off"
          defaultValue={organisation}
          readonly={organisation !== ''}
        />
        <small>{t(organisation ? 'guest-organisation-fixed' : 'guest-organisation-text')}</small>
      </label>
      {isUnfamiliar && !conflict && <DomainCheck key={domainOf(email)} organisation={organisation} />}
      <ExpiryField days={DEFAULT_DAYS} maxDays={maxDays} />
      {canGenerateSecrets && (
        <fieldset>
          <legend>{t('guest-method')}</legend>
          <label class="choice-line">
            <input type="radio" name="method" value="email" defaultChecked /> {t('guest-by-email')}
          </label>
          <label class="choice-line">
            <input type="radio" name="method" value="link" /> {t('guest-by-link')}
          </label>
        </fieldset>
      )}
      <small>{t('guest-history')}</small>
    </>
  );
}
