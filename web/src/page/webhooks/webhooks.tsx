// A room's webhooks, in its details panel. Members see the list, and owners manage it.
import './webhooks.css';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { HookJson, ListHooksResponseJson } from '../../gen/hansard/v1/hook_pb.ts';
import type { Room } from '../../shared/messages.ts';
import { messageOf } from '../room/open-room.ts';
import { canGenerateSecrets } from '../secret.ts';
import { call } from '../session.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Loading } from '../ui/states.tsx';
import { loadTranslations, t } from '../words.ts';
import { AdoptForm, CreateForm, ResumeForm, RevokeForm, RotateForm } from './forms.tsx';
import { type Action, Item, nameOfHook } from './item.tsx';
import { ShownSecret } from './shown-secret.tsx';

await loadTranslations(import.meta.glob<string>('./words/*.ftl', { query: '?raw', import: 'default' }));

type Step = { kind: 'create' } | { kind: Action; hook: HookJson } | { kind: 'secret'; hook: HookJson; secret: string };

export function Webhooks({ room }: { room: Room }): VNode {
  const [hooks, setHooks] = useState<HookJson[]>();
  const [fault, setFault] = useState('');
  const [reloads, setReloads] = useState(0);
  const [step, setStep] = useState<Step>();
  // Adding or revoking a webhook changes the number of members, and the response depends on the role.
  useEffect(() => {
    let isCurrent = true;
    setFault('');
    call<ListHooksResponseJson>('HookService/ListHooks', { room: room.id }).then(
      ({ hooks = [] }) => isCurrent && setHooks(hooks),
      (error: unknown) => isCurrent && setFault(messageOf(error)),
    );
    return () => {
      isCurrent = false;
    };
  }, [room.id, room.members, room.role, reloads]);

  const isOwner = room.role === 'ROLE_OWNER' && !room.closed;
  const reload = (): void => setReloads(before => before + 1);
  const close = (): void => setStep(undefined);
  const finish = (): void => {
    close();
    reload();
  };
  // This also opens a dialog that the user closed while waiting, because the secret cannot be shown later.
  const showSecret = (hook: HookJson, secret: string): void => {
    setStep({ kind: 'secret', hook, secret });
    reload();
  };
  const formOf = (step: Step): VNode => {
    switch (step.kind) {
      case 'create':
        return <CreateForm room={room.id} onDone={showSecret} onCancel={close} />;
      case 'adopt':
        return <AdoptForm hook={step.hook} onDone={showSecret} onCancel={close} />;
      case 'rotate':
        return <RotateForm hook={step.hook} onDone={showSecret} onCancel={close} />;
      case 'resume':
        return <ResumeForm hook={step.hook} onDone={finish} onCancel={close} />;
      case 'revoke':
        return <RevokeForm hook={step.hook} onDone={finish} onCancel={close} />;
      case 'secret':
        return <ShownSecret hook={step.hook} secret={step.secret} onDone={close} />;
    }
  };
  return (
    <>
      {fault && (
        <p class="fault" role="alert">
          {fault}
        </p>
      )}
      {!hooks && !fault && <Loading />}
      {hooks?.length === 0 && <small>{t(isOwner ? 'hooks-intro' : 'hooks-none')}</small>}
      {hooks && hooks.length > 0 && (
        <ul class="webhook-list">
          {hooks.map(hook => (
            <Item key={hook.id} hook={hook} onAction={isOwner ? kind => setStep({ kind, hook }) : undefined} />
          ))}
        </ul>
      )}
      {isOwner && !canGenerateSecrets && <small>{t('hooks-need-https')}</small>}
      <div class="beside wraps">
        {isOwner && !room.archived && canGenerateSecrets && (
          <button type="button" class="button" onClick={() => setStep({ kind: 'create' })}>
            {t('hook-add')}
          </button>
        )}
        {(fault || (isOwner && hooks?.some(({ host }) => host))) && (
          <button type="button" class="link" onClick={reload}>
            {t('hooks-refresh')}
          </button>
        )}
      </div>
      {step && (
        <Dialog
          class="webhook-dialog"
          title={t('hook-dialog', { step: step.kind, name: 'hook' in step ? nameOfHook(step.hook) : '' })}
          onClose={close}
        >
          {formOf(step)}
        </Dialog>
      )}
    </>
  );
}
