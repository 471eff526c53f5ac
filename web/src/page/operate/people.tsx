// The user administration page for operators: accounts, invitations and roles.
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { DeedJson } from '../../gen/hansard/v1/account_pb.ts';
import type { PersonJson } from '../../gen/hansard/v1/person_pb.ts';
import { matches } from '../../model/find.ts';
import { dateOf } from '../../model/time.ts';
import { loadApprovalRequests } from '../approvals.ts';
import { readContacts } from '../contacts/contacts.tsx';
import { findPeople, loadAllPeople } from '../directory.ts';
import { showError } from '../room/actions.ts';
import { canGenerateSecrets } from '../secret.ts';
import { hasRecord, isOperator, readRoles } from '../server.ts';
import { cachePeople, level, me, personOf, question, request } from '../session.ts';
import { Successor } from '../ui/account-name.tsx';
import { Avatar, Outsider } from '../ui/avatar.tsx';
import { isImported, nameOf } from '../ui/name.ts';
import { Page } from '../ui/page.tsx';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { Empty } from '../ui/states.tsx';
import { showToast } from '../ui/toast.tsx';
import { t } from '../words.ts';
import { ChangeExpiry } from './account-end.tsx';
import { ApprovalRequests } from './approvals.tsx';
import { OverallState } from './health.tsx';
import { invitationRounds } from './invitations.ts';
import { Invite } from './invite.tsx';
import { InviteByEmail } from './invite-by-email.tsx';
import { Offboard } from './offboard.tsx';
import { Ownerless } from './ownerless.tsx';
import { ChangeZone } from './zone.tsx';

/** The number of users that the list shows at first, and that each "Show more" adds. */
const PAGE = 200;

export function People(): VNode {
  useEffect(readRoles, []);
  useEffect(loadApprovalRequests, []);
  return (
    <Page title={t('people')}>
      {isOperator.value && <OverallState isBrief />}
      <ApprovalRequests />
      {isOperator.value && <Ownerless />}
      {isOperator.value && <PeopleList />}
    </Page>
  );
}

function PeopleList(): VNode {
  const [query, setQuery] = useState('');
  const [limit, setLimit] = useState(PAGE);
  const [found, setFound] = useState<PersonJson[]>([]);
  const [onlyGuests, setOnlyGuests] = useState(false);
  const [guests, setGuests] = useState<PersonJson[]>([]);
  const ends = useContactExpiries(onlyGuests);
  useEffect(() => {
    // Reload, to include guests who were just invited.
    if (onlyGuests)
      loadAllPeople().then(all => setGuests(all.filter(({ zone }) => zone === 'ZONE_OUTSIDE')), showError);
  }, [onlyGuests]);
  useEffect(() => {
    let isCurrent = true;
    findPeople(query, limit + 1, !!query.trim()).then(people => {
      if (!isCurrent) return;
      cachePeople(people);
      setFound(people);
    }, showError);
    return () => {
      isCurrent = false;
    };
  }, [query, limit, invitationRounds.value]);
  const matching = onlyGuests ? guests.filter(guest => matches(nameOf(guest), query)) : found;
  const shown = matching.slice(0, limit);
  return (
    <>
      <div class="beside wraps people-tools">
        <input
          type="search"
          aria-label={t('find-person')}
          placeholder={t('find-person')}
          value={query}
          onInput={event => setQuery(event.currentTarget.value)}
        />
        {level.value >= 5 && <InviteByEmail />}
        {canGenerateSecrets && <Invite defaultZone={onlyGuests ? 'ZONE_OUTSIDE' : 'ZONE_INSIDE'} />}
      </div>
      <div class="chips">
        {[false, true].map(guestsOnly => (
          <button
            key={String(guestsOnly)}
            type="button"
            class="chip"
            aria-pressed={guestsOnly === onlyGuests}
            onClick={() => setOnlyGuests(guestsOnly)}
          >
            {t(guestsOnly ? 'only-guests' : 'all-people')}
          </button>
        ))}
      </div>
      <ul class="lines">
        {shown.map(({ id = '' }) => (
          <PersonLine key={id} id={id} ends={ends?.get(id)} isGuest={onlyGuests} />
        ))}
      </ul>
      {matching.length > limit && (
        <button type="button" class="button" onClick={() => setLimit(limit + PAGE)}>
          {t('more-found')}
        </button>
      )}
      {onlyGuests && !shown.length && <Empty title={t('no-guests')} />}
    </>
  );
}

/** Returns the expiry times of each user's contacts. 0 means that a contact does not expire. */
function useContactExpiries(isEnabled: boolean): ReadonlyMap<string, number[]> | undefined {
  const [ends, setEnds] = useState<ReadonlyMap<string, number[]>>();
  useEffect(() => {
    if (!isEnabled) return;
    readContacts(true).then(({ contacts }) => {
      const all = contacts.flatMap(({ person = '', other = '', until }) =>
        [person, other].map(id => [id, until ? Date.parse(until) : 0] as const),
      );
      const each = Map.groupBy(all, ([id]) => id);
      setEnds(new Map([...each].map(([id, found]) => [id, found.map(([, end]) => end)])));
    }, showError);
  }, [isEnabled]);
  return ends;
}

/** Describes when a guest's last contact expires. */
function describeExpiry(ends: readonly number[] = []): string {
  if (!ends.length) return t('guest-ends', { end: 'none' });
  return ends.includes(0)
    ? t('guest-ends', { end: 'open' })
    : t('guest-ends', { end: 'day', day: dateOf(Math.max(...ends) - 1) });
}

interface LineProps {
  id: string;
  ends: number[] | undefined;
  isGuest: boolean;
}

function PersonLine({ id, ends, isGuest }: LineProps): VNode | null {
  const person = personOf(id).value;
  const [isMoving, setMoving] = useState(false);
  const [isEnding, setEnding] = useState(false);
  const [isLeaving, setLeaving] = useState(false);
  if (!person) return null;
  const { title, office, email, inactive, operator, recordsOfficer, bot, organisation, sponsor } = person;
  const mayOffboard = !bot && level.value >= 5;
  const setActive = (active: boolean): void => {
    request<{ person: PersonJson }>('AccountService/SetPersonActive', { person: id, active }).then(
      response => cachePeople([response.person]),
      showError,
    );
  };
  const confirmLockOut = (): void => {
    const response = (yes: boolean): void => {
      question.value = undefined;
      if (yes) setActive(false);
    };
    question.value = { note: t('lock-out-text', { name: nameOf(person) }), answer: response };
  };
  const requestApproval = (what: DeedJson): void => {
    request('AccountService/AskAct', { what }).then(() => {
      showToast(t('act-asked'));
      loadApprovalRequests();
    }, showError);
  };
  return (
    <li class={inactive ? 'inactive' : undefined}>
      <Avatar id={id} />
      <div>
        <strong>{nameOf(person)}</strong>
        {operator && <span class="tag">{t('operator')}</span>}
        {recordsOfficer && <span class="tag">{t('officer')}</span>}
        {bot && <span class="tag">{t('bot')}</span>}
        {inactive && <span class="tag">{t(isImported(person) ? 'imported-author' : 'locked-out')}</span>}
        <Successor id={id} />
        {person.invitationPending && !inactive && <span class="tag">{t('people-pending')}</span>}
        {person.ends && <span class="tag">{t('account-until', { day: dateOf(Date.parse(person.ends) - 1) })}</span>}
        <Outsider id={id} />
        {person.zone === 'ZONE_DMZ' && <span class="tag">{t('zone', { zone: 'dmz' })}</span>}
        <small>{[title, office, organisation, email].filter(Boolean).join(' · ')}</small>
        {sponsor && <small>{t('people-sponsor', { name: nameOf(personOf(sponsor).value) })}</small>}
        {isGuest && (
          <small>
            {describeExpiry(ends)} {(ends?.length ?? 0) > 0 && <a href="/contacts">{t('contacts')}</a>}
          </small>
        )}
      </div>
      {id !== me.value && !isImported(person) && (
        <Popup label={t('change-person', { name: nameOf(person) })} button="⋯">
          {close => {
            const then = (action: () => void) => () => {
              close();
              action();
            };
            return (
              <>
                {!bot && !inactive && (
                  <MenuItem onClick={then(() => requestApproval({ setOperator: { person: id, operator: !operator } }))}>
                    {t(operator ? 'take-operator' : 'make-operator')}
                  </MenuItem>
                )}
                {!bot && !inactive && hasRecord.value && (
                  <MenuItem
                    onClick={then(() => requestApproval({ setOfficer: { person: id, officer: !recordsOfficer } }))}
                  >
                    {t(recordsOfficer ? 'take-officer' : 'make-officer')}
                  </MenuItem>
                )}
                {!bot && <MenuItem onClick={then(() => setMoving(true))}>{t('change-zone')}</MenuItem>}
                {!operator && !recordsOfficer && !inactive && (
                  <MenuItem onClick={then(() => setEnding(true))}>{t('change-account-end')}</MenuItem>
                )}
                {mayOffboard && (
                  <MenuItem danger={!inactive} onClick={then(() => setLeaving(true))}>
                    {t('offboard')}
                  </MenuItem>
                )}
                {(inactive || !mayOffboard) && (
                  <MenuItem danger={!inactive} onClick={then(() => (inactive ? setActive(true) : confirmLockOut()))}>
                    {t(inactive ? 'let-in' : 'lock-out')}
                  </MenuItem>
                )}
              </>
            );
          }}
        </Popup>
      )}
      {isMoving && <ChangeZone person={person} onClose={() => setMoving(false)} />}
      {isLeaving && <Offboard person={person} onClose={() => setLeaving(false)} />}
      {isEnding && <ChangeExpiry person={person} onClose={() => setEnding(false)} />}
    </li>
  );
}
