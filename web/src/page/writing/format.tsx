// Formatting for users who do not know Markdown: buttons below the composer, and a preview above it.

import { signal } from '@preact/signals';
import {
  Bold,
  Code,
  type IconNode,
  Italic,
  Keyboard,
  Link,
  List,
  ListOrdered,
  SquareCode,
  Strikethrough,
  Table,
  TextQuote,
  Type,
} from 'lucide';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { asBlock, linkTo, nextItem, type Replacement, toggleLines, toggleMark } from '../../model/formatting.ts';
import { safeLink } from '../../model/inline.ts';
import { MAX_TEXT_BYTES } from '../../model/text.ts';
import { drafted, draftOf, externalChanges } from '../drafts.ts';
import { trimmed } from '../room/sending.ts';
import { shortcuts } from '../shortcuts.ts';
import { Icon } from '../ui/icon.tsx';
import { insert } from '../ui/insert.ts';
import { commandKey, focusNext, isTouch } from '../ui/keys.ts';
import { MenuItem, Popup } from '../ui/popup.tsx';
import { Text } from '../ui/text.tsx';
import { t } from '../words.ts';
import { closeDialog, DialogForm, showDialog } from './dialogs.tsx';

export interface FieldProps {
  field: { current: HTMLTextAreaElement | null };
}

/** The Markdown delimiters, by their shortcut key. */
const MARKS: Record<string, string> = { b: '**', i: '_', e: '`' };
/** The languages in the menu. Other languages are highlighted too if their name is typed after the backticks. */
const LANGUAGES = ['Bash', 'C#', 'Go', 'Java', 'JavaScript', 'JSON', 'Python', 'Rust', 'SQL', 'XML', 'YAML'];

/** Whether the buttons and the preview are shown. */
export const isFormatting = signal(false);

export const selectedIn = ({ value, selectionStart, selectionEnd }: HTMLTextAreaElement): string =>
  value.slice(selectionStart, selectionEnd);

export function replaceIn(field: HTMLTextAreaElement, { from, to, text, select }: Replacement): void {
  field.setSelectionRange(from, to);
  insert(field, text);
  if (select) field.setSelectionRange(from + select[0], from + select[1]);
}

/**
 * Toggles the Markdown delimiter for a shortcut key around the selection. Returns whether the key is such a shortcut.
 */
export function formatByKey(field: HTMLTextAreaElement, letter: string): boolean {
  const mark = MARKS[letter];
  if (mark) replaceIn(field, toggleMark(field, mark));
  return Boolean(mark);
}

/** Returns the field's element. The ref is still empty when these components first render together with the field. */
export function useField({ field }: FieldProps): HTMLTextAreaElement | null {
  const [element, setElement] = useState(field.current);
  useLayoutEffect(() => setElement(field.current));
  return element;
}

/** Keeps the focus in the field, so that a phone's keyboard stays open. */
const keepFocus = (event: MouseEvent): void => event.preventDefault();

export function FormatButton({ field }: FieldProps): VNode {
  const toggle = (): void => {
    isFormatting.value = !isFormatting.value;
    field.current?.focus();
  };
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={t('formatting')}
      title={t('formatting')}
      aria-expanded={isFormatting.value}
      onMouseDown={keepFocus}
      onClick={toggle}
    >
      <Icon of={Type} size={20} />
    </button>
  );
}

export function FormatBar(props: FieldProps): VNode | null {
  const field = useField(props);
  const isShown = isFormatting.value;
  useLayoutEffect(() => {
    if (!isShown || !field) return;
    const continueList = (event: InputEvent): void => {
      const next = event.inputType === 'insertLineBreak' && nextItem(field);
      if (!next) return;
      event.preventDefault();
      replaceIn(field, next);
    };
    field.addEventListener('beforeinput', continueList);
    return () => field.removeEventListener('beforeinput', continueList);
  }, [field, isShown]);
  if (!isShown || !field) return null;

  const button = (label: string, icon: IconNode, action: () => void, key = ''): VNode => (
    <button
      type="button"
      class="icon-button"
      tabIndex={icon === Bold ? 0 : -1}
      aria-label={label}
      title={key ? `${label} (${commandKey(key)})` : label}
      onMouseDown={keepFocus}
      onClick={action}
    >
      <Icon of={icon} />
    </button>
  );
  const addTable = (): void => {
    field.selectionStart = field.selectionEnd;
    const column = t('format-column');
    replaceIn(field, asBlock(field, '| ', `${column} 1`, ` | ${column} 2 |\n| --- | --- |\n| … | … |`));
  };
  const onToolbarKey = (event: KeyboardEvent): void => {
    // An open menu handles its own keys.
    if ((event.target as Element).parentElement === event.currentTarget)
      focusNext(event, event.currentTarget as Element, ':scope > button', true);
  };
  return (
    <div class="format-bar" role="toolbar" aria-label={t('formatting')} onKeyDown={onToolbarKey}>
      {button(t('format-bold'), Bold, () => formatByKey(field, 'b'), 'B')}
      {button(t('format-italic'), Italic, () => formatByKey(field, 'i'), 'I')}
      {button(t('format-strike'), Strikethrough, () => replaceIn(field, toggleMark(field, '~~')))}
      {button(t('format-link'), Link, () => showDialog(t('format-link'), <LinkForm field={field} />))}
      {button(t('format-bullets'), List, () => replaceIn(field, toggleLines(field, 'bullets')))}
      {button(t('format-numbers'), ListOrdered, () => replaceIn(field, toggleLines(field, 'numbers')))}
      {button(t('format-quote'), TextQuote, () => replaceIn(field, toggleLines(field, 'quote')))}
      {button(t('format-table'), Table, addTable)}
      {button(t('format-code'), Code, () => formatByKey(field, 'e'), 'E')}
      <Popup label={t('format-block')} button={<Icon of={SquareCode} />} inTools>
        {close =>
          ['', ...LANGUAGES].map(name => (
            <MenuItem
              key={name}
              onClick={() => {
                close();
                replaceIn(field, asBlock(field, `\`\`\`${name.toLowerCase()}\n`, selectedIn(field), '\n```'));
              }}
            >
              {name || t('format-plain')}
            </MenuItem>
          ))
        }
      </Popup>
      {!isTouch() && (
        <>
          <small>{t('format-new-line')}</small>
          {button(t('format-keys'), Keyboard, () => (shortcuts.value = true))}
        </>
      )}
    </div>
  );
}

function LinkForm({ field }: { field: HTMLTextAreaElement }): VNode {
  // Save the selection, because the field loses it while a dialog is open.
  const [{ from, to }] = useState({ from: field.selectionStart, to: field.selectionEnd });
  const [label, setLabel] = useState(selectedIn(field));
  const [typed, setTyped] = useState('');
  const submit = (): string | undefined => {
    const address = safeLink(/^\w+:(?!\d)/.test(typed) ? typed : `https://${typed}`);
    if (!address) return t('format-bad-address');
    // Close the dialog first, because the field cannot take the focus while it is open.
    closeDialog();
    field.setSelectionRange(from, to);
    insert(field, linkTo(address, label) + (selectedIn(field).endsWith(' ') ? ' ' : ''));
    return undefined;
  };
  return (
    <DialogForm action={t('format-insert')} submit={submit}>
      <label>
        {t('format-address')}
        <input
          type="url"
          autofocus
          placeholder="https://"
          onInput={event => setTyped(event.currentTarget.value.trim())}
        />
      </label>
      <label>
        {t('format-words')}
        <input value={label} onInput={event => setLabel(event.currentTarget.value)} />
      </label>
    </DialogForm>
  );
}

export function Preview({ draft, ...props }: FieldProps & { draft: string }): VNode | null {
  const field = useField(props);
  const [, redraw] = useState<Event>();
  useLayoutEffect(() => {
    field?.addEventListener('input', redraw);
    return () => field?.removeEventListener('input', redraw);
  }, [field]);
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    // Scroll a long preview to approximately the cursor's position.
    const { scrollHeight = 0, clientHeight = 0 } = box.current ?? {};
    if (field?.value)
      box.current?.scrollTo(0, ((scrollHeight - clientHeight) * field.selectionEnd) / field.value.length);
  });
  externalChanges.value;
  const { text } = trimmed(draftOf(draft));
  if (!drafted.value.has(draft) || !text || text.length > MAX_TEXT_BYTES) return null;
  return (
    <section ref={box} class="draft-preview" aria-label={t('format-preview')}>
      <small>{t('format-preview')}</small>
      <div class="text">
        <Text text={text} />
      </div>
    </section>
  );
}
