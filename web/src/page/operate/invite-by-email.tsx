// The dialog that invites a pasted list of employees by e-mail.
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { type BadLine, parseAddresses } from '../../model/address-list.ts';
import { Dialog } from '../ui/dialog.tsx';
import { t } from '../words.ts';
import {
  type Invitation,
  invitations,
  isPending,
  isUnsent,
  keepRemainingLines,
  retryInvitations,
  sendInvitations,
  stopInvitations,
  typedList,
} from './invitations.ts';

export function InviteByEmail(): VNode {
  const [isOpen, setOpen] = useState(false);
  const close = (): void => setOpen(false);
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        {t('bulk-invite')}
      </button>
      {isOpen && (
        <Dialog title={t('bulk-invite')} class="bulk-invite" onClose={close}>
          {invitations.value.length ? <Results onClose={close} /> : <ListForm onClose={close} />}
        </Dialog>
      )}
    </>
  );
}

function ListForm({ onClose }: { onClose: () => void }): VNode {
  const text = typedList.value;
  const list = useMemo(() => parseAddresses(text), [text]);
  const { invitees, bad, repeats } = list;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    sendInvitations(list);
  };
  return (
    <form class="fields" onSubmit={submit}>
      <p class="quiet">{t('bulk-invite-text')}</p>
      <label>
        {t('bulk-invite-addresses')}
        <textarea
          rows={8}
          spellcheck={false}
          autocapitalize="off"
          autofocus
          placeholder={t('bulk-invite-example')}
          value={text}
          onInput={event => (typedList.value = event.currentTarget.value)}
        />
        <small>{t('bulk-invite-formats')}</small>
      </label>
      {repeats > 0 && <p class="quiet">{t('bulk-invite-repeats', { lines: repeats })}</p>}
      {bad.length > 0 && <BadLines bad={bad} title={t('bulk-invite-bad', { lines: bad.length })} />}
      <footer>
        <button type="button" class="button" onClick={onClose}>
          {t('cancel')}
        </button>
        <button type="submit" class="button primary" disabled={!invitees.length}>
          {t('bulk-invite-send', { people: invitees.length })}
        </button>
      </footer>
    </form>
  );
}

function BadLines({ bad, title }: { bad: BadLine[]; title: string }): VNode {
  return (
    <div>
      <p class="fault" role="status">
        {title}
      </p>
      {/* A scrollable region must be focusable. */}
      <ul class="lines" tabIndex={0} aria-label={title}>
        {bad.map(({ number, text, problem }) => (
          <li key={number}>
            <div>
              <bdi>{text}</bdi>
              <small>{t('bulk-invite-problem', { number, problem })}</small>
            </div>
          </li>
        ))}
      </ul>
    </div>
  );
}

function Results({ onClose }: { onClose: () => void }): VNode {
  const all = invitations.value;
  const bad = useMemo(() => parseAddresses(typedList.value).bad, [typedList.value]);
  const skipped = bad.length;
  const [pending, unsent] = [all.filter(isPending).length, all.filter(isUnsent)];
  const invited = all.filter(({ state }) => state === 'invited').length;
  const existing = all.length - pending - unsent.length - invited;
  const hasRemainder = skipped > 0 || unsent.length > 0;
  const finish = (): void => {
    keepRemainingLines();
    if (!hasRemainder) onClose();
  };
  // Among hundreds of addresses, the exceptions would be hard to find.
  const rank = (it: Invitation): number => (isUnsent(it) ? 0 : it.state === 'invited' ? 2 : 1);
  const shown = pending ? all : all.toSorted((a, b) => rank(a) - rank(b));
  return (
    <>
      <p role="status">
        {pending
          ? t('bulk-invite-progress', { done: all.length - pending, all: all.length })
          : t('bulk-invite-summary', { invited, existing, unsent: unsent.length + skipped })}
      </p>
      {pending > 0 && <progress aria-label={t('bulk-invite')} max={all.length} value={all.length - pending} />}
      {!pending && skipped > 0 && <BadLines bad={bad} title={t('bulk-invite-skipped')} />}
      {/* A scrollable region must be focusable. */}
      <ul class="lines" tabIndex={0} aria-label={t('bulk-invite-results')}>
        {shown.map(invitation => (
          <Result key={invitation.email} invitation={invitation} />
        ))}
      </ul>
      <p class="quiet">{t('bulk-invite-worker')}</p>
      <footer>
        {!pending && unsent.length > 0 && (
          <button type="button" class="button" onClick={() => retryInvitations()}>
            {t('bulk-invite-retry-all')}
          </button>
        )}
        <button
          type="button"
          class={pending ? 'button' : 'button primary'}
          onClick={pending ? stopInvitations : finish}
        >
          {t(pending ? 'bulk-invite-stop' : hasRemainder ? 'bulk-invite-edit' : 'bulk-invite-done')}
        </button>
      </footer>
    </>
  );
}

function Result({ invitation: { name, email, state, fault = '' } }: { invitation: Invitation }): VNode {
  return (
    <li>
      <div>
        <bdi>{name ? `${name} <${email}>` : email}</bdi>
        <small class={state === 'failed' ? 'fault' : undefined}>{t('bulk-invite-state', { state, fault })}</small>
      </div>
      {state === 'failed' && (
        <button type="button" class="link" onClick={() => retryInvitations(email)}>
          {t('try-again')}
        </button>
      )}
    </li>
  );
}
