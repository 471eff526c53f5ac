// A message that is not committed yet: it is pending, held for review, or refused.
import {
  CircleQuestionMark,
  Clock3,
  Eye,
  EyeOff,
  type IconNode,
  Paperclip,
  Pencil,
  RotateCcw,
  Send,
  Trash2,
} from 'lucide';
import type { VNode } from 'preact';
import { CONFIRM, HELD } from '../../session/fault.ts';
import type { Unsent } from '../../shared/news.ts';
import { isParting, parted } from '../parted.ts';
import { me, roomOf } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { discard, reuse, sendAllTheSame, tryAgain } from './actions.ts';
import { textOf } from './open-room.ts';

export function UnsentRow({ unsent, goesOn }: { unsent: Unsent; goesOn: boolean }): VNode {
  const { body, files = [], refused } = unsent;
  const extras = writingExtras.value;
  return (
    <div class={`message unsent ${goesOn ? 'goes-on' : ''} ${refused ? 'refused' : ''}`}>
      {goesOn ? <span class="aside" /> : <Avatar id={me.value} />}
      <div class="said">
        {!goesOn && (
          <header>
            <strong>
              <PersonName id={me.value} />
            </strong>
          </header>
        )}
        {body.targetSeq && 'text' in body && <small>{t('editing')}</small>}
        {extras && <extras.UnsentNote unsent={unsent} />}
        <div class="text">
          <Text text={body.text ?? ''} />
          {files.map(({ name, upload }) => (
            <p key={upload}>
              <Icon of={Paperclip} size={14} /> {name}
            </p>
          ))}
        </div>
        {refused ? (
          <Why unsent={unsent} />
        ) : (
          <span class="waiting" title={t('waiting')}>
            <Icon of={Clock3} size={14} />
            <span class="unseen">{t('waiting')}</span>
          </span>
        )}
      </div>
    </div>
  );
}

/** Explains why a message was not sent, and offers the possible actions. */
function Why({ unsent }: { unsent: Unsent }): VNode {
  const fault = unsent.refused ?? { code: 2, reason: '', message: '' };
  const { reason, note } = fault;
  const peer = roomOf(unsent.room).value?.peer;
  if (reason === HELD) {
    return (
      <p class="why calm" role="status">
        <span>
          <Icon of={Eye} size={14} /> {t('held')} {note}
        </span>
        <Act of={EyeOff} label={t('held-hide')} onClick={() => discard(unsent)} />
      </p>
    );
  }
  const asks = reason === CONFIRM;
  return (
    <p class={asks ? 'why calm' : 'why'} role="alert">
      <span>{asks ? `${note || t('confirm-why')} ${t('confirm')}` : t('not-sent', { why: textOf(fault) })}</span>
      {peer && isParting(fault) && (
        <Act of={CircleQuestionMark} label={t('whom-to-ask-now')} onClick={() => (parted.value = peer)} />
      )}
      {asks ? (
        <Act of={Send} label={t('send-all-the-same')} onClick={() => sendAllTheSame(unsent)} />
      ) : (
        <Act of={RotateCcw} label={t('try-again')} onClick={() => tryAgain(unsent)} />
      )}
      {'text' in unsent.body && <Act of={Pencil} label={t('edit')} onClick={() => reuse(unsent)} />}
      <Act of={Trash2} label={t('discard')} onClick={() => discard(unsent)} />
    </p>
  );
}

export function Act({ of, label, onClick }: { of: IconNode; label: string; onClick: () => void }): VNode {
  return (
    <button type="button" class="link" onClick={onClick}>
      <Icon of={of} size={14} /> {label}
    </button>
  );
}
