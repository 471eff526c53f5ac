// The forms that create, adopt, rotate, resume and revoke a webhook.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { HookKindJson } from '../../gen/hansard/v1/event_pb.ts';
import type { HookJson } from '../../gen/hansard/v1/hook_pb.ts';
import { Refused } from '../../session/fault.ts';
import { Form } from '../ui/form-dialog.tsx';
import { t } from '../words.ts';
import { writingExtras } from '../writing/lazy.ts';
import { isIncoming, useChange } from './change.ts';

const KINDS: HookKindJson[] = ['HOOK_KIND_INCOMING', 'HOOK_KIND_OUTGOING', 'HOOK_KIND_COMMAND'];

interface SecretProps {
  onDone: (hook: HookJson, secret: string) => void;
  onCancel: () => void;
}

interface ChangeProps {
  hook: HookJson;
  onDone: () => void;
  onCancel: () => void;
}

export function CreateForm({ room, onDone, onCancel }: SecretProps & { room: string }): VNode {
  const [kind, setKind] = useState<HookKindJson>('HOOK_KIND_INCOMING');
  const [typed, setTyped] = useState('');
  const create = useChange('CreateHook');
  const command = kind === 'HOOK_KIND_COMMAND' ? typed.trim().replace(/^\//, '').toLowerCase() : '';
  const submit = async (form: FormData): Promise<void> => {
    const text = (name: string): string => String(form.get(name) ?? '').trim();
    const hook = { room, kind, name: text('name'), url: text('url'), command, allowMentions: form.has('mentions') };
    onDone(hook, await create(hook, hook));
  };
  return (
    <Form action={t('create')} submit={submit} onCancel={onCancel}>
      <fieldset>
        <legend>{t('hook-type')}</legend>
        {KINDS.map(choice => (
          <label key={choice} class="choice-line">
            <input type="radio" name="kind" checked={choice === kind} onChange={() => setKind(choice)} />
            <span>
              {t('hook-kind', { kind: choice })}
              <small>{t('hook-kind-text', { kind: choice })}</small>
            </span>
          </label>
        ))}
      </fieldset>
      <label>
        {t('hook-name')}
        <input name="name" required maxlength={128} autocomplete="off" placeholder={t('hook-name-hint')} />
      </label>
      {kind === 'HOOK_KIND_COMMAND' && (
        <div>
          <label>
            {t('hook-command')}
            <input
              required
              autocomplete="off"
              autocapitalize="none"
              placeholder="/deploy"
              value={typed}
              onInput={event => setTyped(event.currentTarget.value)}
            />
          </label>
          <small class="fault" role="status">
            {writingExtras.value?.isBuiltInCommand(command) && t('hook-command-built-in', { command })}
          </small>
        </div>
      )}
      {!isIncoming({ kind }) && (
        <div>
          <label>
            {t('hook-url')}
            <input name="url" type="url" required autocomplete="off" placeholder="https://ci.example.com/hansard" />
          </label>
          <small>{t('hook-url-text')}</small>
        </div>
      )}
      <label class="choice-line">
        <input type="checkbox" name="mentions" />
        <span>
          {t('hook-mentions')}
          <small>{t('hook-mentions-text')}</small>
        </span>
      </label>
    </Form>
  );
}

/** Replaces a webhook whose creator has left by one of the user's own. */
export function AdoptForm({ hook, onDone, onCancel }: SecretProps & { hook: HookJson }): VNode {
  const [create, revoke] = [useChange('CreateHook'), useChange('RevokeHook')];
  const submit = async (form: FormData): Promise<void> => {
    const { room = '', kind = 'HOOK_KIND_INCOMING', name = '', command = '', allowMentions = false } = hook;
    const own = { room, kind, name, command, allowMentions, url: String(form.get('url') ?? '').trim() };
    const revokeOld = (): Promise<string> => revoke({ room, hook: hook.id });
    // The old webhook goes last, so that a refusal changes nothing, unless it is itself the obstacle.
    const secret = await create(own, own).catch(async (error: unknown) => {
      if (!(error instanceof Refused && /COMMAND_TAKEN|TOO_MANY_HOOKS/.test(error.fault.reason))) throw error;
      await revokeOld();
      return create(own, own);
    });
    await revokeOld();
    onDone(own, secret);
  };
  return (
    <Form action={t('hook-adopt')} submit={submit} onCancel={onCancel}>
      <p>{t(isIncoming(hook) ? 'hook-adopt-incoming' : 'hook-adopt-outgoing')}</p>
      {!isIncoming(hook) && (
        <label>
          {t('hook-url')}
          <input name="url" type="url" required autocomplete="off" defaultValue={hook.url} />
        </label>
      )}
    </Form>
  );
}

export function RotateForm({ hook, onDone, onCancel }: SecretProps & { hook: HookJson }): VNode {
  const rotate = useChange('RotateHook');
  const submit = async (): Promise<void> => onDone(hook, await rotate({ room: hook.room, hook: hook.id }, hook));
  return (
    <Form action={t('hook-rotate')} submit={submit} onCancel={onCancel}>
      <p>{t(isIncoming(hook) ? 'hook-rotate-url' : 'hook-rotate-secret')}</p>
    </Form>
  );
}

export function ResumeForm({ hook, onDone, onCancel }: ChangeProps): VNode {
  const [skip, setSkip] = useState(false);
  const resume = useChange('ResumeHook');
  const submit = (): Promise<void> => resume({ room: hook.room, hook: hook.id, skip }).then(onDone);
  return (
    <Form action={t(skip ? 'hook-skip-and-resume' : 'hook-resume')} submit={submit} onCancel={onCancel}>
      <p>{t('hook-resume-text', { host: hook.host ?? '' })}</p>
      <label class="choice-line">
        <input type="checkbox" checked={skip} onChange={event => setSkip(event.currentTarget.checked)} />
        <span>
          {t('hook-skip')}
          <small>{t('hook-skip-text')}</small>
        </span>
      </label>
    </Form>
  );
}

export function RevokeForm({ hook, onDone, onCancel }: ChangeProps): VNode {
  const revoke = useChange('RevokeHook');
  const submit = (): Promise<void> => revoke({ room: hook.room, hook: hook.id }).then(onDone);
  return (
    <Form action={t('end-credential')} submit={submit} onCancel={onCancel}>
      <p>{t('hook-revoke-text')}</p>
    </Form>
  );
}
