// Chooses the recipients of a new conversation: oneself for notes, one user for a DM, or several for a group DM.
import { CornerDownLeft, X } from 'lucide';
import type { VNode } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { LeftOutJson, OpenGroupTalkResponseJson } from '../../gen/hansard/v1/room_pb.ts';
import { generateId } from '../../shared/id.ts';
import { openDirect } from '../palette.tsx';
import { messageOf } from '../room/open-room.ts';
import { namesOf } from '../room/title.tsx';
import { navigate } from '../route.ts';
import { hasLevel3 } from '../server.ts';
import { me, refresh, request } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { PersonPicker } from '../ui/person-picker.tsx';
import { t, translateReason } from '../words.ts';
import { closeDialog } from './open.ts';

/** A group DM has at most seven members. */
export const MAX_PEERS = 6;

/** `first` is the other member of a DM to which users are being added. */
export function NewMessage({ first }: { first: string[] }): VNode {
  const [people, setPeople] = useState(first);
  const [leftOut, setLeftOut] = useState<LeftOutJson[]>();
  const [fault, setFault] = useState('');
  const form = useRef<HTMLDivElement>(null);
  // Repeated clicks reuse the request id, so they open only one group DM.
  const requestId = useMemo(generateId, [people]);
  if (leftOut) return <LeftOut people={leftOut} />;

  const begin = async (chosen = people): Promise<void> => {
    if (chosen.length === 1) {
      closeDialog();
      return openDirect(chosen[0] as string);
    }
    try {
      const opened = await request<OpenGroupTalkResponseJson>('RoomService/OpenGroupTalk', {
        requestId,
        people: chosen,
      });
      refresh();
      if (opened.leftOut?.length) setLeftOut(opened.leftOut);
      else closeDialog();
      navigate(`/rooms/${opened.room?.id}`);
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  const choose = (chosen: string[]): void => {
    const isTooMany = chosen.length > MAX_PEERS;
    setFault(isTooMany ? t('too-many-peers', { most: MAX_PEERS }) : '');
    if (!isTooMany) setPeople(chosen);
    form.current?.querySelector('input')?.focus();
  };
  const key = ({ key, repeat, target }: KeyboardEvent): void => {
    if (key === 'Backspace' && !repeat && target instanceof HTMLInputElement && !target.value)
      choose(people.slice(0, -1));
  };
  const done = {
    key: 'done',
    pick: () => void begin(),
    content: (
      <>
        <Icon of={CornerDownLeft} /> <span class="name">{t('write-to', { room: namesOf(people) })}</span>
      </>
    ),
  };
  return (
    <Dialog title={t(first.length ? 'add-people' : 'new-message')} class="new-message" onClose={closeDialog}>
      {hasLevel3.value && (
        <p class="quiet">{t(first.length ? 'add-to-direct-text' : 'new-message-text', { most: MAX_PEERS })}</p>
      )}
      {people.length > 0 && (
        <div class="chips">
          {people.map(id => (
            <button
              key={id}
              type="button"
              class="chip chosen"
              aria-label={t('without-person', { name: namesOf([id]) })}
              onClick={() => choose(people.filter(other => other !== id))}
            >
              <PersonName id={id} /> <Icon of={X} size={14} />
            </button>
          ))}
        </div>
      )}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles key events of the input inside */}
      <div ref={form} onKeyDown={key}>
        <PersonPicker
          withSelf={hasLevel3.value && !people.length}
          selfHint={t('notes-to-self')}
          without={people}
          first={people.length > first.length ? done : undefined}
          onPick={id => (hasLevel3.value && id !== me.value ? choose([...people, id]) : void begin([id]))}
        />
      </div>
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      <footer>
        <button type="button" class="button" onClick={closeDialog}>
          {t('cancel')}
        </button>
        <button type="button" class="button primary" disabled={!people.length} onClick={done.pick}>
          {t('begin-talk')}
        </button>
      </footer>
    </Dialog>
  );
}

/**
 * Lists the users who could not be added. It is a dialog, so that the user cannot overlook it and assume they are
 * members.
 */
function LeftOut({ people }: { people: LeftOutJson[] }): VNode {
  return (
    <Dialog title={t('left-out-title')} onClose={closeDialog}>
      <ul class="lines">
        {people.map(({ person = '', reason = '', message = '' }) => (
          <li key={person}>
            <Avatar id={person} />
            <div>
              <strong>
                <PersonName id={person} />
              </strong>
              <small>{t('left-out-why', { reason, other: translateReason(reason) || message })}</small>
            </div>
          </li>
        ))}
      </ul>
      <footer>
        <button type="button" class="button primary" autofocus onClick={closeDialog}>
          {t('go-on')}
        </button>
      </footer>
    </Dialog>
  );
}
