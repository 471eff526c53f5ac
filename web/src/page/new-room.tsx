import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { RoomJson } from '../gen/hansard/v1/room_pb.ts';
import { generateId } from '../shared/id.ts';
import { creating } from './creating.ts';
import { HomeChoice } from './offices/lazy.ts';
import { showError } from './room/actions.ts';
import { messageOf } from './room/open-room.ts';
import { refuseTakenName } from './room-name.ts';
import { navigate } from './route.ts';
import { hasLevel3 } from './server.ts';
import { office, refresh, request } from './session.ts';
import { Dialog } from './ui/dialog.tsx';
import { t } from './words.ts';

export function NewRoom(): VNode {
  // Repeated submissions reuse the request id, so they create only one room.
  const [requestId] = useState(() => generateId());
  const [fault, setFault] = useState('');
  const [isPrivate, setPrivate] = useState(false);
  const close = (): void => {
    creating.value = false;
  };
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const [name = '', topic, visibility] = ['name', 'topic', 'visibility'].map(field => String(form.get(field)).trim());
    try {
      await refuseTakenName(name);
      const body = { requestId, name, topic, visibility, ...(form.has('home') ? { home: form.get('home') } : {}) };
      const { room } = await request<{ room: RoomJson }>('RoomService/CreateRoom', body);
      if (form.has('shared')) await request('RoomService/ShareRoomHistory', { room: room.id }).catch(showError);
      refresh();
      close();
      navigate(`/rooms/${room.id}`);
    } catch (error) {
      setFault(messageOf(error));
    }
  };
  return (
    <Dialog title={t('create-room')} onClose={close}>
      <form class="fields" onSubmit={event => void submit(event)}>
        <label>
          {t('room-name')}
          <input name="name" required maxlength={128} autocomplete="off" autofocus />
        </label>
        <label>
          {t('topic')}
          <input name="topic" placeholder={t('topic-hint')} maxlength={1024} autocomplete="off" />
        </label>
        <fieldset>
          <legend>{t('who-may-join')}</legend>
          <label class="choice-line">
            <input
              type="radio"
              name="visibility"
              value="VISIBILITY_PUBLIC"
              defaultChecked
              onChange={() => setPrivate(false)}
            />
            <span>
              {t('public')} <small>{t('public-text')}</small>
            </span>
          </label>
          <label class="choice-line">
            <input type="radio" name="visibility" value="VISIBILITY_PRIVATE" onChange={() => setPrivate(true)} />
            <span>
              {t('private')} <small>{t('private-text')}</small>
            </span>
          </label>
        </fieldset>
        {isPrivate && hasLevel3.value && (
          <label class="choice-line">
            <input type="checkbox" name="shared" defaultChecked />
            <span>{t('history-is-shared')}</span>
          </label>
        )}
        {office.value && <HomeChoice />}
        {fault && (
          <p class="fault" role="alert">
            {fault}
          </p>
        )}
        <footer>
          <button type="button" class="button" onClick={close}>
            {t('cancel')}
          </button>
          <button type="submit" class="button primary">
            {t('create')}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
