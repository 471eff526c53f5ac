// Asks the user to confirm an action that the policy warns about. Warnings about messages are shown inline instead.
import type { VNode } from 'preact';
import { question } from './session.ts';
import { Dialog } from './ui/dialog.tsx';
import { t } from './words.ts';

export function QuestionDialog(): VNode | null {
  const current = question.value;
  if (!current) return null;
  return (
    <Dialog title={t('go-on-title')} onClose={() => current.answer(false)}>
      <p>{current.note || t('confirm-why')}</p>
      <footer>
        <button type="button" class="button" onClick={() => current.answer(false)}>
          {t('cancel')}
        </button>
        <button type="button" class="button primary" onClick={() => current.answer(true)}>
          {t('go-on')}
        </button>
      </footer>
    </Dialog>
  );
}
