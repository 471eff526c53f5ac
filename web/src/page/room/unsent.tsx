// A message that is not committed yet: it is pending, held for review, or refused.
import { Clock3, Paperclip } from 'lucide';
import type { VNode } from 'preact';
import type { Unsent } from '../../shared/messages.ts';
import { me } from '../session.ts';
import { Avatar, PersonName } from '../ui/avatar.tsx';
import { Icon } from '../ui/icon.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { textOf } from './open-room.ts';

export function UnsentRow({ unsent, isContinuation }: { unsent: Unsent; isContinuation: boolean }): VNode {
  const { body, files = [], refused } = unsent;
  const extras = writingExtras.value;
  return (
    <div class={`message unsent ${isContinuation ? 'continued' : ''} ${refused ? 'refused' : ''}`}>
      {isContinuation ? <span class="aside" /> : <Avatar id={me.value} />}
      <div class="said">
        {!isContinuation && (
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
        {refused && extras ? (
          <extras.RefusalNote unsent={unsent} />
        ) : refused ? (
          <p class="why">{textOf(refused)}</p>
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
