// Lists the contacts that the policy requires approval for: the user's own, or all of them for an approver. Also
// lists the user's guests.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ContactAskJson, ContactJson, ListContactsResponseJson } from '../../gen/hansard/v1/policy_pb.ts';
import { dateOf } from '../../model/time.ts';
import { Refused } from '../../session/fault.ts';
import { GuestList } from '../guests/guest-list.tsx';
import { expiryIn, LastDay } from '../operate/last-day.tsx';
import { showError } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { call, level, me, personOf, request, roomOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { FormDialog } from '../ui/form-dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { Page } from '../ui/page.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { t } from '../words.ts';
import { type Change, ContactRequest, changeContact } from './contact-request.tsx';

interface ContactList {
  contacts: ContactJson[];
  asks: ContactAskJson[];
  /** Whether the current user is an approver. */
  approves: boolean;
}

export async function readContacts(all: boolean): Promise<ContactList> {
  const found: ContactList = { contacts: [], asks: [], approves: all };
  let pageToken = '';
  do {
    const response = await call<ListContactsResponseJson>('PolicyService/ListContacts', { all, pageToken });
    found.contacts.push(...(response.contacts ?? []));
    found.asks.push(...(response.asks ?? []));
    pageToken = response.nextPageToken ?? '';
  } while (pageToken);
  return found;
}

export function Contacts(): VNode {
  const [found, setFound] = useState<ContactList>();
  const reload = (): void => {
    const fallBackToOwn = (error: unknown): Promise<ContactList> => {
      if (error instanceof Refused && error.fault.reason === 'NOT_APPROVER') return readContacts(false);
      throw error;
    };
    readContacts(true).catch(fallBackToOwn).then(setFound, showError);
  };
  useEffect(reload, []);
  if (!found) return <Page title={t('contacts')}>{<Loading />}</Page>;
  const { contacts, asks, approves } = found;
  const change = changeContact(reload);
  return (
    <Page title={t('contacts')}>
      <RequestForm change={change} />
      <ul class="lines">
        {asks.map(ask => (
          <ContactRequest key={ask.id} ask={ask} approves={approves} change={change} />
        ))}
        {contacts.map(contact => {
          const { person = '', other = '', room = '', until, by = '', withHistory } = contact;
          const shown = person === me.value && other ? other : person;
          const people = [person, other].filter(id => id && (approves || id !== me.value));
          const names = people.map(id => nameOf(personOf(id).value));
          const contactRoom = roomOf(room).value;
          if (room)
            names.push(contactRoom ? t('contact-room', { room: titleOf(contactRoom) }) : t('contact-some-room'));
          return (
            <li key={`${person} ${other} ${room}`}>
              <Avatar id={shown} />
              <div>
                <strong>{names.join(' · ')}</strong>
                <small>
                  {t('contact-by', { name: nameOf(personOf(by).value) })}
                  {until && ` · ${t('until-day', { day: dateOf(Date.parse(until)) })}`}
                  {withHistory && ` · ${t('access-with-history')}`}
                </small>
              </div>
              <div class="beside">
                {approves && <ExpiryDialog contact={contact} onDone={reload} />}
                <button
                  type="button"
                  class="link"
                  onClick={() => change('EndContact', { person, other: other || room })}
                >
                  {t('end-credential')}
                </button>
              </div>
            </li>
          );
        })}
      </ul>
      {!asks.length && !contacts.length && <Empty title={t('no-contacts')} text={t('no-contacts-text')} />}
      {level.value >= 5 && <GuestList />}
    </Page>
  );
}

function ExpiryDialog({
  contact: { person, other, room, until },
  onDone,
}: {
  contact: ContactJson;
  onDone: () => void;
}): VNode {
  const submit = (form: FormData): Promise<unknown> => {
    const target = room ? { room } : { other };
    return request('PolicyService/AllowContact', { person, ...target, until: expiryIn(form) });
  };
  return (
    <FormDialog title={t('contact-until')} action={t('save')} isLink submit={submit} onDone={onDone}>
      <LastDay label={t('contact-last-day')} ends={until} required />
    </FormDialog>
  );
}

/** Requests a contact by sign-in name, because external users are not listed in the directory. */
function RequestForm({ change }: { change: Change }): VNode {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const [name, reason] = ['name', 'reason'].map(field => String(new FormData(form).get(field)).trim());
    change('AskContact', { name, reason });
    form.reset();
  };
  return (
    <form class="fields" onSubmit={submit}>
      <label>
        {t('contact-name')}
        <input name="name" required maxlength={256} autocomplete="off" />
      </label>
      <label>
        {t('contact-reason')}
        <input name="reason" required maxlength={1024} autocomplete="off" />
      </label>
      <button type="submit" class="button primary">
        {t('ask-contact')}
      </button>
    </form>
  );
}
