// One webhook in the list. The server sends its state to owners only.
import type { VNode } from 'preact';
import type { HookFailureJson, HookJson } from '../../gen/hansard/v1/hook_pb.ts';
import { dateOf, dayAndTimeOf } from '../../model/time.ts';
import { canGenerateSecrets } from '../secret.ts';
import { me, personOf } from '../session.ts';
import { nameOf, stripBidi } from '../ui/name.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { t } from '../words.ts';

export type Action = 'adopt' | 'rotate' | 'resume' | 'revoke';

export const nameOfHook = ({ name = '' }: HookJson): string => stripBidi(name);

/** The states in which messages may be waiting, which an owner can retry or skip. */
const RESUMABLE = ['HOOK_STATE_FAILING', 'HOOK_STATE_PAUSED', 'HOOK_STATE_BLOCKED'];

interface Props {
  hook: HookJson;
  /** Absent if the user cannot manage the webhook. */
  onAction: ((action: Action) => void) | undefined;
}

export function Item({ hook, onAction }: Props): VNode {
  const { kind = '', command = '', host = '', url, state, creator = '', created = '', lastFailure } = hook;
  const name = nameOfHook(hook);
  const isActive = state === 'HOOK_STATE_ACTIVE';
  // An incoming webhook's URL posts as its creator's bot, so other owners cannot get one.
  const mayRotate = kind !== 'HOOK_KIND_INCOMING' || creator === me.value;
  const actions: Action[] = [
    ...(canGenerateSecrets && hook.orphaned ? ['adopt' as const] : []),
    ...(RESUMABLE.includes(state ?? '') ? ['resume' as const] : []),
    ...(canGenerateSecrets && mayRotate ? ['rotate' as const] : []),
    'revoke',
  ];
  return (
    <li>
      <div>
        <p>
          <strong>{name}</strong>
          {state && <span class={isActive ? 'tag' : 'tag stuck'}>{t('hook-state', { state })}</span>}
        </p>
        <small>{t('hook-does', { kind, command, host })}</small>
        {url && <small>{url}</small>}
        <small>
          {t('hook-creator', { who: nameOf(personOf(creator).value), day: dateOf(Date.parse(created)) })}
          {hook.allowMentions && ` · ${t('hook-can-mention')}`}
        </small>
        {hook.orphaned && <small class="fault">{t('hook-orphaned')}</small>}
        {state && !isActive && !hook.orphaned && <small class="fault">{t('hook-advice', { state, host })}</small>}
        {lastFailure && <Failure failure={lastFailure} />}
      </div>
      {onAction && (
        <Popup label={t('hook-manage', { name })} button="⋯">
          {close =>
            actions.map(action => (
              <MenuItem
                key={action}
                danger={action === 'revoke'}
                onClick={() => {
                  close();
                  onAction(action);
                }}
              >
                {t('hook-action', { action })}
              </MenuItem>
            ))
          }
        </Popup>
      )}
    </li>
  );
}

function Failure({ failure }: { failure: HookFailureJson }): VNode {
  const { code = '', httpStatus = 0, time = '', attempts = 1 } = failure;
  return (
    <small>
      {t('hook-failed', { time: dayAndTimeOf(Date.parse(time)), attempts })}{' '}
      {t('hook-failure', { code: code.replace('HOOK_FAILURE_CODE_', ''), status: String(httpStatus) })}
    </small>
  );
}
