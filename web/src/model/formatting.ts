// What the formatting buttons do to a text. Whatever is selected, the marks land where text.ts understands them.
import { GOES_ON } from './inline.ts';
import { characterAt, characterBefore, isOfWord } from './letters.ts';

/** A text and what is selected of it, as a text field has them. */
export interface Selected {
  value: string;
  selectionStart: number;
  selectionEnd: number;
}

/** `text` replaces the range. `select` counts from its start; without it the cursor stands behind it. */
export interface Replacement {
  from: number;
  to: number;
  text: string;
  select?: [start: number, end: number];
}

/** A dash before a number would read as a minus, so lists have stars. */
const PREFIXES = { bullets: /^[-*+] /, numbers: /^\d+\. /, quote: /^> ?/ };
const ITEM = /^(?:[-*+]|(\d+)\.) /;
/** A line's words, between what makes it an item, a quote or a heading, and its last blanks. */
const WORDS = /^(\s*(?:(?:[-*+>]|#{1,3}|\d+\.) +)*)(.*\S)?(\s*)$/;

const isLetter = (character: string): boolean => character !== '_' && isOfWord(character);
const lineStart = (text: string, at: number): number => text.slice(0, at).lastIndexOf('\n') + 1;

/** Puts a mark around the selected words, or takes it away. Marks count only around whole words, and line by line. */
export function toggleMark({ value, selectionStart: from, selectionEnd: to }: Selected, mark: string): Replacement {
  const isCursor = from === to;
  // Who has switched it on and written something switches it off to go on without it.
  const before = value.slice(lineStart(value, from), from);
  if (isCursor && value.startsWith(mark, to) && before.includes(mark) && !before.endsWith(mark)) {
    const blanks = before.slice(before.trimEnd().length);
    return { from: from - blanks.length, to: to + mark.length, text: mark + blanks };
  }
  while (from < to && /\s/.test(value.charAt(from))) from++;
  while (from < to && /\s/.test(value.charAt(to - 1))) to--;
  while (isLetter(characterBefore(value, from)) || GOES_ON.test(characterBefore(value, from)))
    from -= characterBefore(value, from).length;
  while (isLetter(characterAt(value, to)) || (GOES_ON.test(value.charAt(to)) && isLetter(characterAt(value, to + 1))))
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

/** Makes a list or a quote of the selected lines, or plain lines again. */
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
    // As a first line `> 5 pieces` would say more than five.
    if (kind === 'quote') return at === 0 && /^[\d€$£¥.,+−-]/.test(line) ? `>\n> ${line}` : `> ${line}`;
    if (!line && lines.length > 1) return line;
    return `${kind === 'numbers' ? `${++number}.` : '*'} ${line.replace(ITEM, '')}`;
  };
  const text = lines.map(change).join('\n');
  return lines.length > 1 ? { from, to, text, select: [0, text.length] } : { from, to, text };
}

/** A new line within a list begins the next item; after an empty item it ends the list. */
export function nextItem({ value, selectionStart, selectionEnd: to }: Selected): Replacement | undefined {
  const start = lineStart(value, selectionStart);
  const line = value.slice(start, selectionStart);
  const [prefix, number] = ITEM.exec(line) ?? [];
  if (!prefix) return undefined;
  if (line === prefix) return { from: start, to, text: '\n' };
  return { from: selectionStart, to, text: `\n${number ? `${Number(number) + 1}. ` : prefix}` };
}

/** Puts lines of their own in the place of the selection: `inside`, which is selected then, between a head and a tail. */
export function asBlock(field: Selected, head: string, inside = '', tail = ''): Replacement {
  const { value, selectionStart: from, selectionEnd: to } = field;
  const start = (from > lineStart(value, from) ? '\n' : '') + head;
  const text = start + inside + tail + (tail && /^[^\n]/.test(value.slice(to)) ? '\n' : '');
  return { from, to, text, select: [start.length, start.length + inside.length] };
}

/** Brackets in the words, and blanks and parentheses in the address, would end a link too early. */
export function linkTo(address: string, words: string): string {
  const href = address.replace(/[ ()]/g, sign => `%${sign.charCodeAt(0).toString(16)}`);
  const name = words.replace(/[[\]]/g, '').replace(/\s+/g, ' ').trim();
  return name ? `[${name}](${href})` : href;
}
