// The reason and the actions below a message that is held for review, or was refused.
import { CircleQuestionMark, Eye, EyeOff, type IconNode, Pencil, RotateCcw, Send, Trash2 } from 'lucide';
import type { VNode } from 'preact';
import { CONFIRM, HELD } from '../../session/fault.ts';
import type { Unsent } from '../../shared/messages.ts';
import { TOO_OLD } from '../../shared/request-age.ts';
import { blockedPerson, isPolicyBlock } from '../blocked.ts';
import { discard, moveToComposer, sendAnyway, tryAgain } from '../room/actions.ts';
import { textOf } from '../room/open-room.ts';
import { roomOf } from '../session.ts';
import { Icon } from '../ui/icon.tsx';
import { t } from '../words.ts';
import { changeRefused } from './later.tsx';

/** Explains why a message was not sent, and offers the possible actions. */
export function RefusalNote({ unsent }: { unsent: Unsent }): VNode {
  const fault = unsent.refused ?? { code: 2, reason: '', message: '' };
  const { reason, note } = fault;
  const peer = roomOf(unsent.room).value?.peer;
  if (reason === HELD) {
    return (
      <p class="why calm" role="status">
        <span>
          <Icon of={Eye} size={14} /> {t('held')} {note}
        </span>
        <ActionLink of={EyeOff} label={t('held-hide')} onClick={() => discard(unsent)} />
      </p>
    );
  }
  const edit = unsent.body.filesFromSeq ? changeRefused : moveToComposer;
  const needsConfirmation = reason === CONFIRM;
  return (
    <p class={needsConfirmation ? 'why calm' : 'why'} role="alert">
      <span>
        {needsConfirmation
          ? `${note || t('confirm-why')} ${t('confirm')}`
          : reason === TOO_OLD.reason
            ? textOf(fault)
            : t('not-sent', { why: textOf(fault) })}
      </span>
      {peer && isPolicyBlock(fault) && (
        <ActionLink of={CircleQuestionMark} label={t('whom-to-ask-now')} onClick={() => (blockedPerson.value = peer)} />
      )}
      {needsConfirmation ? (
        <ActionLink of={Send} label={t('send-all-the-same')} onClick={() => sendAnyway(unsent)} />
      ) : (
        <ActionLink of={RotateCcw} label={t('try-again')} onClick={() => tryAgain(unsent)} />
      )}
      {'text' in unsent.body && <ActionLink of={Pencil} label={t('edit')} onClick={() => edit(unsent)} />}
      <ActionLink of={Trash2} label={t('discard')} onClick={() => discard(unsent)} />
    </p>
  );
}

export function ActionLink({ of, label, onClick }: { of: IconNode; label: string; onClick: () => void }): VNode {
  return (
    <button type="button" class="link" onClick={onClick}>
      <Icon of={of} size={14} /> {label}
    </button>
  );
}
