// The text edits behind the formatting buttons. For any selection, marks are placed where text.ts recognises them.
import { JOINER } from './inline.ts';
import { characterAt, characterBefore, isWordCharacter } from './word-boundaries.ts';

export interface Selected {
  value: string;
  selectionStart: number;
  selectionEnd: number;
}

/**
 * `text` replaces the range. `select` is relative to the start of `text`; without it, the cursor is placed after
 * `text`.
 */
export interface Replacement {
  from: number;
  to: number;
  text: string;
  select?: [start: number, end: number];
}

/** The button creates bullets with asterisks, because a dash before a number would be read as a minus sign. */
const PREFIXES = { bullets: /^[-*+] /, numbers: /^\d+\. /, quote: /^> ?/ };
const ITEM = /^(?:[-*+]|(\d+)\.) /;
/** Splits a line into its list, quote or heading prefix, its content, and its trailing whitespace. */
const WORDS = /^(\s*(?:(?:[-*+>]|#{1,3}|\d+\.) +)*)(.*\S)?(\s*)$/;

const isLetter = (character: string): boolean => character !== '_' && isWordCharacter(character);
const lineStart = (text: string, at: number): number => text.slice(0, at).lastIndexOf('\n') + 1;

/** Adds or removes a mark around the selection. Marks apply to whole words, and to each line separately. */
export function toggleMark({ value, selectionStart: from, selectionEnd: to }: Selected, mark: string): Replacement {
  const isCursor = from === to;
  // The user turned the mark on and typed some text. Toggling again moves the cursor past the closing mark.
  const before = value.slice(lineStart(value, from), from);
  if (isCursor && value.startsWith(mark, to) && before.includes(mark) && !before.endsWith(mark)) {
    const spaces = before.slice(before.trimEnd().length);
    return { from: from - spaces.length, to: to + mark.length, text: mark + spaces };
  }
  while (from < to && /\s/.test(value.charAt(from))) from++;
  while (from < to && /\s/.test(value.charAt(to - 1))) to--;
  while (isLetter(characterBefore(value, from)) || JOINER.test(characterBefore(value, from)))
    from -= characterBefore(value, from).length;
  while (isLetter(characterAt(value, to)) || (JOINER.test(value.charAt(to)) && isLetter(characterAt(value, to + 1))))
    to += characterAt(value, to).length;
  if (value.endsWith(mark, from) && value.startsWith(mark, to)) [from, to] = [from - mark.length, to + mark.length];
  if (from === to) return { from, to, text: mark + mark, select: [mark.length, mark.length] };

  const lines = value
    .slice(from, to)
    .split('\n')
    .map(line => WORDS.exec(line)?.slice(1) ?? [line]);
  const has = (words: string): boolean =>
    words.length >= 2 * mark.length && words.startsWith(mark) && words.endsWith(mark);
  const isOn = lines.every(([, words]) => !words || has(words));
  const change = (words: string): string => {
    const bare = has(words) ? words.slice(mark.length, -mark.length) : words;
    return isOn ? bare : mark + bare + mark;
  };
  const text = lines.map(([start, words, end = '']) => start + (words ? change(words) : '') + end).join('\n');
  return isCursor ? { from, to, text } : { from, to, text, select: [0, text.length] };
}

/** Turns the selected lines into a list or a quote, or back into plain lines. */
export function toggleLines(
  { value, selectionStart, selectionEnd }: Selected,
  kind: keyof typeof PREFIXES,
): Replacement {
  const from = lineStart(value, selectionStart);
  const to = `${value}\n`.indexOf('\n', Math.max(selectionStart, selectionEnd - 1));
  const lines = value.slice(from, to).split('\n');
  const isOn = lines.some(Boolean) && lines.every(line => !line || PREFIXES[kind].test(line));
  let number = 0;
  const change = (line: string, at: number): string => {
    if (isOn) return line.replace(PREFIXES[kind], '');
    // As the first line, `> 5 pieces` would be parsed as "more than five", so start with an empty quote line.
    if (kind === 'quote') return at === 0 && /^[\d€$£¥.,+−-]/.test(line) ? `>\n> ${line}` : `> ${line}`;
    if (!line && lines.length > 1) return line;
    return `${kind === 'numbers' ? `${++number}.` : '*'} ${line.replace(ITEM, '')}`;
  };
  const text = lines.map(change).join('\n');
  return lines.length > 1 ? { from, to, text, select: [0, text.length] } : { from, to, text };
}

/** Handles a line break in a list: starts the next item, or ends the list if the current item is empty. */
export function nextItem({ value, selectionStart, selectionEnd: to }: Selected): Replacement | undefined {
  const start = lineStart(value, selectionStart);
  const line = value.slice(start, selectionStart);
  const [prefix, number] = ITEM.exec(line) ?? [];
  if (!prefix) return undefined;
  if (line === prefix) return { from: start, to, text: '\n' };
  return { from: selectionStart, to, text: `\n${number ? `${Number(number) + 1}. ` : prefix}` };
}

/** Replaces the selection with `head`, `inside` and `tail` on lines of their own, and selects `inside`. */
export function asBlock(field: Selected, head: string, inside = '', tail = ''): Replacement {
  const { value, selectionStart: from, selectionEnd: to } = field;
  const start = (from > lineStart(value, from) ? '\n' : '') + head;
  const text = start + inside + tail + (tail && /^[^\n]/.test(value.slice(to)) ? '\n' : '');
  return { from, to, text, select: [start.length, start.length + inside.length] };
}

/** Formats a Markdown link. Brackets in the label, and spaces and parentheses in the URL, would end the link early. */
export function linkTo(url: string, label: string): string {
  const href = url.replace(/[ ()]/g, sign => `%${sign.charCodeAt(0).toString(16)}`);
  const name = label.replace(/[[\]]/g, '').replace(/\s+/g, ' ').trim();
  return name ? `[${name}](${href})` : href;
}
