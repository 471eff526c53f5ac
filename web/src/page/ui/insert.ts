/** Replaces a field's selection with text, in a way that the browser's undo can revert. */
export function insert(field: HTMLTextAreaElement, text: string, from?: number): void {
  field.focus();
  if (from !== undefined) field.selectionStart = from;
  // `execCommand` is the only way to add an entry to the browser's undo stack.
  if (document.execCommand('insertText', false, text)) return;
  field.setRangeText(text, field.selectionStart, field.selectionEnd, 'end');
  field.dispatchEvent(new InputEvent('input', { bubbles: true }));
}
