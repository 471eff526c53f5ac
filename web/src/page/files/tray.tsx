// Shows the attachments of a draft, with their upload progress and errors.
import { File, RotateCcw, WifiOff, X } from 'lucide';
import type { VNode } from 'preact';
import { formatSize } from '../../model/size.ts';
import { textOf } from '../room/open-room.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { type Attachment, attachedTo, autoSending } from './attached.ts';
import { remove, setAutoSend, tryAgain } from './uploads.ts';

export function Tray({ place }: { place: string }): VNode | null {
  const all = attachedTo(place);
  if (!all.length) return null;
  return (
    <>
      <ul class="tray" aria-label={t('files-with-it')}>
        {all.map(attachment => (
          <Card key={attachment.id} attachment={attachment} />
        ))}
      </ul>
      {autoSending.value.has(place) && (
        <p class="composer-note" role="status">
          {t('files-going')}
          <button type="button" class="link" onClick={() => setAutoSend(place, false)}>
            {t('files-not-yet')}
          </button>
        </p>
      )}
    </>
  );
}

function Card({ attachment }: { attachment: Attachment }): VNode {
  const { name, size, state, refused, picture, id } = attachment;
  return (
    <li class={state === 'refused' ? 'refused' : undefined}>
      {picture ? <img src={picture} alt="" /> : <Icon of={File} size={24} />}
      <div>
        <span class="name" title={name}>
          {name}
        </span>
        {state === 'refused' ? (
          <small role="alert">{refused && textOf(refused)}</small>
        ) : state === 'done' ? (
          <small>{formatSize(size)}</small>
        ) : (
          <Progress attachment={attachment} />
        )}
      </div>
      {state === 'refused' && (
        <button type="button" class="icon-button" aria-label={t('try-again')} onClick={() => tryAgain(id)}>
          <Icon of={RotateCcw} size={16} />
        </button>
      )}
      <button
        type="button"
        class="icon-button"
        aria-label={t('file-away', { name })}
        onClick={() => remove(attachment)}
      >
        <Icon of={X} size={16} />
      </button>
    </li>
  );
}

/** A separate component, because it re-renders many times per second. */
function Progress({ attachment: { name, size, sent, state } }: { attachment: Attachment }): VNode {
  return (
    <>
      <progress max={size} value={sent.value} aria-label={t('file-sending', { name })} />
      {state === 'waiting' ? (
        <small>
          <Icon of={WifiOff} size={12} /> {t('file-waiting')}
        </small>
      ) : (
        <small>{t('file-sent', { sent: formatSize(sent.value), size: formatSize(size) })}</small>
      )}
    </>
  );
}
