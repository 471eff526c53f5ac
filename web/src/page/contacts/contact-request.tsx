// A request for a contact or for access to a room, with the buttons for approvers.
import '../guests/translations.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ContactAskJson } from '../../gen/hansard/v1/policy_pb.ts';
import { showError } from '../room/actions.ts';
import { titleOf } from '../room/title.tsx';
import { personOf, request, roomOf } from '../session.ts';
import { Avatar } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { nameOf, stripBidi } from '../ui/name.ts';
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

function roomName(id: string): string {
  const room = roomOf(id).value;
  return room ? titleOf(room) : t('access-other-room');
}

export function ContactRequest({ ask, approves, change }: Props): VNode {
  const {
    id = '',
    asker = '',
    name,
    person = '',
    room,
    withHistory = false,
    reason,
    state = 'ASK_STATE_UNSPECIFIED',
  } = ask;
  const [isChoosing, choose] = useState(false);
  const isOpen = state === 'ASK_STATE_OPEN';
  const requesterName = nameOf(personOf(asker).value);
  const allow = (other: string): void => change('AllowContact', { person: asker, other, ask: id });
  const allowInRoom = (withHistory: boolean): void => change('AllowRoomAccess', { ask: id, room, person, withHistory });
  const other = person ? personOf(person).value : undefined;
  const names = { who: requesterName, whom: person ? nameOf(other) : (name ?? '') };
  const about = room
    ? [
        other?.zone === 'ZONE_OUTSIDE' && t('outsider'),
        stripBidi(other?.organisation ?? ''),
        other?.email,
        withHistory && t('access-with-history'),
      ]
    : [];
  return (
    <li>
      <Avatar id={asker} />
      <div>
        <strong>{room ? t('access-ask', { ...names, room: roomName(room) }) : t('contact-ask', names)}</strong>
        {!(approves && isOpen) && <span class="tag">{t('ask-state', { state })}</span>}
        {about.some(Boolean) && <small>{about.filter(Boolean).join(' · ')}</small>}
        <small>{reason}</small>
        {approves && isOpen && !person && <small>{t('contact-nobody', { name: name ?? '' })}</small>}
      </div>
      {approves && isOpen && (
        <div class="beside wraps">
          {person ? (
            <button
              type="button"
              class="button primary"
              onClick={() => (room ? allowInRoom(withHistory) : allow(person))}
            >
              {t('act-yes')}
            </button>
          ) : (
            <button type="button" class="button" onClick={() => choose(true)}>
              {t('contact-choose')}
            </button>
          )}
          {withHistory && (
            <button type="button" class="button" onClick={() => allowInRoom(false)}>
              {t('access-approve-from-now')}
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
