import type { VNode } from 'preact';
import { shortcuts } from './shortcuts.ts';
import { Dialog } from './ui/dialog.tsx';
import { commandKey, isMac } from './ui/keys.ts';
import { t } from './words.ts';

export function ShortcutsDialog(): VNode {
  const alt = isMac ? '⌥' : 'Alt';
  const keys: [key: string, does: string][] = [
    [commandKey('K'), t('search-or-jump')],
    ['/', t('search-label')],
    [`${alt} ↑  ${alt} ↓`, t('key-rooms')],
    [`${alt} ⇧ ↑  ${alt} ⇧ ↓`, t('key-unread')],
    ['⇧ Esc', t('mark-all-read')],
    ['⇧ Enter', t('key-line')],
    ['↑', t('key-edit')],
    ['⇧ Tab', t('key-messages')],
    ['Enter', t('tools')],
    ['←  →', t('key-parts')],
    ['@  :', t('key-complete')],
    [[commandKey('B'), commandKey('I'), commandKey('E')].join('  '), [t('bold'), t('italic'), t('code')].join(', ')],
    [commandKey('/'), t('keys')],
  ];
  return (
    <Dialog title={t('keys')} onClose={() => (shortcuts.value = false)}>
      <dl class="keys">
        {keys.map(([key, description]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
