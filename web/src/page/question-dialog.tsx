// Asks the user to confirm an action that the policy warns about. Warnings about messages are shown inline instead.
import type { VNode } from 'preact';
import { question } from './session.ts';
import { Dialog } from './ui/dialog.tsx';
import { t } from './words.ts';

export function QuestionDialog(): VNode | null {
  const asked = question.value;
  if (!asked) return null;
  return (
    <Dialog title={t('go-on-title')} onClose={() => asked.answer(false)}>
      <p>{asked.note || t('confirm-why')}</p>
      <footer>
        <button type="button" class="button" onClick={() => asked.answer(false)}>
          {t('cancel')}
        </button>
        <button type="button" class="button primary" onClick={() => asked.answer(true)}>
          {t('go-on')}
        </button>
      </footer>
    </Dialog>
  );
}
