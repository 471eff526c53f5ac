// Preserves tables, links and bold text when pasting.
import { asBlock } from '../../model/formatting.ts';
import { withMarks } from '../../model/pasted.ts';
import { tableOf } from '../../model/spreadsheet.ts';
import { isInCode, MAX_TEXT_BYTES } from '../../model/text.ts';
import { insert } from '../ui/insert.ts';
import { isFormatting, replaceIn, selectedIn } from './format.tsx';

/** Returns whether it handled the paste. */
export function pasteFormatted({ clipboardData, currentTarget }: ClipboardEvent): boolean {
  const field = currentTarget as HTMLTextAreaElement;
  const text = clipboardData?.getData('text/plain').replaceAll('\r\n', '\n') ?? '';
  const html = clipboardData?.getData('text/html') ?? '';
  if (isInCode(field.value.slice(0, field.selectionStart)) || field.readOnly || text.length > MAX_TEXT_BYTES)
    return false;
  const table = tableOf(text, html);
  if (table) {
    replaceIn(field, asBlock(field, `${table}\n\n`));
    // Show the preview, so that the user sees the table behind the Markdown.
    isFormatting.value = true;
    return true;
  }
  const marked = asLink(selectedIn(field), text.trim()) ?? withMarks(text, html);
  if (marked !== text) insert(field, marked);
  return marked !== text;
}

/** Turns the selected words into a link when a URL is pasted over them. */
function asLink(words: string, address: string): string | undefined {
  const fits = words.trim() && !/[\n[\]]|:\/\//.test(words) && /^https?:\/\/[^\s()]+$/.test(address);
  return fits ? `[${words}](${address})` : undefined;
}
