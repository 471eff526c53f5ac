// Shows a webhook's new URL or signing secret, which cannot be retrieved later.
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { HookJson } from '../../gen/hansard/v1/hook_pb.ts';
import { t } from '../words.ts';
import { isIncoming } from './change.ts';

export function ShownSecret({ hook, secret, onDone }: { hook: HookJson; secret: string; onDone: () => void }): VNode {
  const box = useRef<HTMLDivElement>(null);
  // The button that had the focus is gone.
  useLayoutEffect(() => box.current?.querySelector('button')?.focus(), []);
  const example = `curl -H 'Content-Type: application/json' -d '{"text": "${t('hook-example-text')}"}' ${secret}`;
  return (
    <div ref={box} class="fields">
      <p>{t(isIncoming(hook) ? 'hook-url-once' : 'hook-secret-once')}</p>
      <Copyable label={t(isIncoming(hook) ? 'hook-secret-url' : 'hook-secret')} text={secret} />
      {isIncoming(hook) ? (
        <Copyable label={t('hook-example')} text={example} />
      ) : (
        <small>{t('hook-secret-text')}</small>
      )}
      <footer>
        <button type="button" class="button primary" onClick={onDone}>
          {t('hook-done')}
        </button>
      </footer>
    </div>
  );
}

/** The button confirms the copy itself, because a toast would be behind the dialog. */
function Copyable({ label, text }: { label: string; text: string }): VNode {
  const code = useRef<HTMLElement>(null);
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => {
    navigator.clipboard.writeText(text).then(
      () => setCopied(true),
      // Without permission to use the clipboard, let the user copy it.
      () => code.current && getSelection()?.selectAllChildren(code.current),
    );
  };
  return (
    <fieldset class="copyable">
      <legend>{label}</legend>
      <code ref={code}>{text}</code>
      <button type="button" class="button" aria-live="polite" onClick={copy} onBlur={() => setCopied(false)}>
        {t(isCopied ? 'copied' : 'copy')}
      </button>
    </fieldset>
  );
}
