// A contact request, with the buttons for approvers.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ContactAskJson } from '../../gen/hansard/v1/policy_pb.ts';
import { showError } from '../room/actions.ts';
import { personOf, request } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf } from '../ui/name.ts';
import { PersonPicker } from '../ui/person-picker.tsx';
import { t } from '../words.ts';

export type Change = (method: string, body: object) => void;

/** Returns a function that sends a contact change, and calls `then` on success. */
export const changeContact =
  (then: () => void): Change =>
  (method, body) =>
    void request(`PolicyService/${method}`, body).then(then, showError);

interface Props {
  ask: ContactAskJson;
  approves: boolean;
  change: Change;
}

export function ContactRequest({ ask, approves, change }: Props): VNode {
  const { id = '', asker = '', name, person = '', reason, state = 'ASK_STATE_UNSPECIFIED' } = ask;
  const [isChoosing, choose] = useState(false);
  const isOpen = state === 'ASK_STATE_OPEN';
  const requesterName = nameOf(personOf(asker).value);
  const allow = (other: string): void => change('AllowContact', { person: asker, other, ask: id });
  return (
    <li>
      <Avatar id={asker} />
      <div>
        <strong>
          {t('contact-ask', { who: requesterName, whom: person ? nameOf(personOf(person).value) : (name ?? '') })}
        </strong>
        {!(approves && isOpen) && <span class="tag">{t('ask-state', { state })}</span>}
        <small>{reason}</small>
        {approves && isOpen && !person && <small>{t('contact-nobody', { name: name ?? '' })}</small>}
      </div>
      {approves && isOpen && (
        <div class="beside">
          {person ? (
            <button type="button" class="button primary" onClick={() => allow(person)}>
              {t('act-yes')}
            </button>
          ) : (
            <button type="button" class="button" onClick={() => choose(true)}>
              {t('contact-choose')}
            </button>
          )}
          <button type="button" class="button" onClick={() => change('RefuseContact', { ask: id })}>
            {t('act-no')}
          </button>
        </div>
      )}
      {isChoosing && (
        <Dialog title={t('contact-who', { who: requesterName })} onClose={() => choose(false)}>
          <PersonPicker
            onPick={other => {
              choose(false);
              allow(other);
            }}
          />
        </Dialog>
      )}
    </li>
  );
}
