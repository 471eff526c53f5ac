// Parses message formatting: an informal subset of Markdown, without HTML. Ambiguous text stays exactly as typed,
// including its spaces and tabs.
import { type Inline, inlinesOf } from './inline.ts';

export type Block =
  | { kind: 'paragraph'; inside: Inline[] }
  | { kind: 'heading'; inside: Inline[] }
  | { kind: 'code'; text: string; language: string }
  | { kind: 'quote'; blocks: Block[] }
  | { kind: 'list'; start?: number | undefined; items: Item[] }
  | { kind: 'table'; head?: Cell[] | undefined; rows: Cell[][] }
  | { kind: 'line' };

export interface Item {
  /** Whether a task is done. Undefined if the item is not a task. */
  done?: boolean | undefined;
  blocks: Block[];
}

export interface Cell {
  align?: 'center' | 'right' | undefined;
  inside: Inline[];
}

/** A parsed block and the index of the line after it. */
type Parsed = [block: Block, next: number] | undefined;

/** The maximum size of a message's text that routers accept, in UTF-8 bytes. */
export const MAX_TEXT_BYTES = 16_384;
export const byteLength = (text: string): number => new TextEncoder().encode(text).length;

/** The maximum nesting depth of quotes and lists. */
const MAX_DEPTH = 6;

export function blocksOf(text: string): Block[] {
  return parseBlocks(text.replace(/\r\n?/g, '\n').split('\n'), 0);
}

function parseBlocks(lines: string[], depth: number): Block[] {
  const blocks: Block[] = [];
  let plain: string[] = [];
  const finishParagraph = (): void => {
    // Empty lines around a list or a table are only spacing.
    const text = plain.join('\n').replace(/^(?:[^\S\n]*\n)+|\s+$/g, '');
    if (text) blocks.push({ kind: 'paragraph', inside: inlinesOf(text) });
    plain = [];
  };
  for (let at = 0; at < lines.length;) {
    const parsed =
      code(lines, at) ??
      (depth < MAX_DEPTH ? (quote(lines, at, depth) ?? list(lines, at, depth)) : undefined) ??
      heading(lines, at) ??
      table(lines, at) ??
      columns(lines, at);
    if (parsed) {
      finishParagraph();
      blocks.push(parsed[0]);
      at = parsed[1];
    } else {
      plain.push(lines[at++] as string);
    }
  }
  finishParagraph();
  return blocks;
}

/** Parses a fenced code block. Many users put the backticks on the same line as the code, so that is accepted too. */
function code(lines: string[], at: number): Parsed {
  const [, fence = '', first] = /^ {0,3}(`{3,})(.*)$/.exec(lines[at] as string) ?? [];
  if (first === undefined || first.includes('```')) return undefined;
  const to = lines.findIndex((line, index) => index > at && line.trimEnd().endsWith(fence));
  // A longer fence encloses code that contains a fence. Without its end, it is only a row of backticks.
  if (to < 0 && fence.length > 3) return undefined;
  const last = to < 0 ? '' : (lines[to] as string).trimEnd().slice(0, -fence.length);
  const inside = lines.slice(at + 1, to < 0 ? undefined : to);
  // A single word after the backticks is the language; anything else is part of the code.
  const isLanguage = !last.trim() && /^[\w+#.-]*\s*$/.test(first);
  const text = [...(isLanguage ? [] : [first]), ...inside, ...(last.trim() ? [last] : [])].join('\n');
  return [
    { kind: 'code', text, language: isLanguage ? first.trim().toLowerCase() : '' },
    to < 0 ? lines.length : to + 1,
  ];
}

export const endsInCode = (text: string): boolean =>
  text.includes('```') && blocksOf(`${text}\n.`).at(-1)?.kind === 'code';

/** Whether the position after this text is between backticks. */
export const isInCode = (before: string): boolean => before.split(/`+/).length % 2 === 0;

/** Parses a heading. In `# of boxes` and `# 5`, the sign means "number". Consecutive `#` lines are script comments. */
function heading(lines: string[], at: number): Parsed {
  const [, words] = /^#{1,3} ([\p{Lu}\p{Lo}][^\t]*)$/u.exec(lines[at] as string) ?? [];
  if (!words || lines[at - 1]?.startsWith('#') || lines[at + 1]?.startsWith('#')) return undefined;
  return [{ kind: 'heading', inside: inlinesOf(words) }, at + 1];
}

/** Matches the start of a quote, but not a comparison such as `> 5 pieces`. */
const QUOTED = /^ {0,3}>(?:[^\S\n]+(?![\d€$£¥.,+−-])|$|(?=>))/;

function quote(lines: string[], at: number, depth: number): Parsed {
  if (!QUOTED.test(lines[at] as string)) return undefined;
  let to = at + 1;
  while (/^ {0,3}>/.test(lines[to] ?? '')) to++;
  const inside = lines.slice(at, to).map(line => line.replace(/^ {0,3}> ?/, ''));
  return inside.join('').trim() ? [{ kind: 'quote', blocks: parseBlocks(inside, depth + 1) }, to] : undefined;
}

const ITEM = /^( *)([-*+]|\d{1,9}\.)( +)(.*)$/;
const TASK = /^\[([ xX])\] +/;

/**
 * Parses a list. A single line with a dash, a value such as `- 3 °C` and a date such as `24. December` are not lists.
 */
function list(lines: string[], at: number, depth: number): Parsed {
  const [, indent = '', mark = ''] = ITEM.exec(lines[at] as string) ?? [];
  if (!mark) return undefined;
  const isOrdered = mark.length > 1;
  const items: { mark: string; lines: string[] }[] = [];
  let to = at;
  for (let index = at; index < lines.length; index++) {
    const line = lines[index] as string;
    const [, before = '', itemMark = '', gap = '', rest = ''] = ITEM.exec(line) ?? [];
    const isNext = isOrdered ? itemMark === `${Number.parseInt(mark, 10) + items.length}.` : itemMark === mark;
    const lineIndent = /^\s*/.exec(line)?.[0].length ?? 0;
    if (itemMark && before.length === indent.length && isNext) items.push({ mark: itemMark + gap, lines: [rest] });
    else if (!line.trim()) items.at(-1)?.lines.push('');
    else if (lineIndent > indent.length + 1)
      items.at(-1)?.lines.push(line.slice(Math.min(lineIndent, indent.length + (items.at(-1)?.mark.length ?? 0))));
    else break;
    if (line.trim()) to = index + 1;
  }
  const isTask = items.every(item => TASK.test(item.lines[0] ?? ''));
  const isValue = mark !== '*' && !isOrdered && items.some(item => /^[\d€$£¥.,]/.test(item.lines[0] ?? ''));
  if (isValue || (items.length < 2 && !isTask)) return undefined;
  const found = items.map(({ lines: [first = '', ...others] }) => {
    const task = TASK.exec(first);
    const inside = [first.slice(task?.[0].length ?? 0), ...others];
    return { done: task ? task[1] !== ' ' : undefined, blocks: parseBlocks(inside, depth + 1) };
  });
  return [{ kind: 'list', start: isOrdered ? Number.parseInt(mark, 10) : undefined, items: found }, to];
}

const cellsOf = (line: string): string[] =>
  line
    .trim()
    .replace(/^\||\|$/g, '')
    .split(/(?<!\\)\|/)
    .map(cell => cell.trim().replaceAll('\\|', '|').replaceAll('<br>', '\n'));

/** Parses a table (a header, a line of dashes, and rows that contain `|`), or a horizontal rule of three dashes. */
function table(lines: string[], at: number): Parsed {
  if (/^ {0,3}-{3,}\s*$/.test(lines[at] as string)) return [{ kind: 'line' }, at + 1];
  const [head = '', rule = ''] = lines.slice(at, at + 2);
  if (!head.includes('|') || !/^[\s|:-]*-[\s|:-]*$/.test(rule) || !rule.includes('|')) return undefined;
  const aligns = cellsOf(rule).map(cell =>
    cell.endsWith(':') ? (cell.startsWith(':') ? 'center' : 'right') : undefined,
  );
  if (cellsOf(head).length !== aligns.length) return undefined;
  let to = at + 2;
  while (lines[to]?.includes('|')) to++;
  const row = (line: string): Cell[] => {
    const cells = cellsOf(line);
    // Keep cells beyond the last column.
    const width = Math.max(aligns.length, cells.length);
    return Array.from({ length: width }, (_, index) => ({
      align: aligns[index],
      inside: inlinesOf(cells[index] ?? ''),
    }));
  };
  return [{ kind: 'table', head: row(head), rows: lines.slice(at + 2, to).map(row) }, to];
}

/** Parses tab-separated cells, as copied from a spreadsheet. Every line must contain a tab. */
function columns(lines: string[], at: number): Parsed {
  let to = at;
  while (lines[to]?.includes('\t') && !/^\t*$/.test(lines[to] as string)) to++;
  if (to < at + 2) return undefined;
  const cells = lines.slice(at, to).map(line => line.split('\t'));
  const width = Math.max(...cells.map(row => row.length));
  // Lines with only leading tabs are indented text, not a table.
  if (cells.every(row => row.findIndex(Boolean) === row.length - 1)) return undefined;
  const rows = cells.map(row => Array.from({ length: width }, (_, index) => ({ inside: inlinesOf(row[index] ?? '') })));
  return [{ kind: 'table', rows }, to];
}

// \p{RGI_Emoji} would be shorter, but takes 300 ms to compile.
const EMOJI_ONLY =
  /^(?:(?:\p{Extended_Pictographic}|\p{Regional_Indicator}{2})(?:\p{Emoji_Modifier}|\u200d|\ufe0f)*\s*)+$/u;
const MAX_EMOJI_ONLY_LENGTH = 40;

/** Whether the text consists of a few emoji only. Such messages are rendered large. */
export function isEmojiOnly(text: string): boolean {
  return text.length <= MAX_EMOJI_ONLY_LENGTH && EMOJI_ONLY.test(text);
}

/** Returns the text as one line without markup, for notifications and previews. */
export function plainText(text: string): string {
  const words = (inlines: Inline[]): string =>
    inlines.map(inline => ('inside' in inline ? words(inline.inside) : inline.text)).join('');
  const cells = (row: Cell[]): string => row.map(({ inside }) => words(inside)).join(' ');
  const walk = (blocks: Block[]): string =>
    blocks
      .map(block => {
        if (block.kind === 'paragraph' || block.kind === 'heading') return words(block.inside);
        if (block.kind === 'code') return block.text;
        if (block.kind === 'quote') return walk(block.blocks);
        if (block.kind === 'table') return [...(block.head ? [block.head] : []), ...block.rows].map(cells).join(' ');
        if (block.kind === 'line') return '';
        const { start, items } = block;
        return items.map(({ blocks }, at) => (start === undefined ? '' : `${start + at}. `) + walk(blocks)).join(' ');
      })
      .join(' ');
  return walk(blocksOf(text)).replace(/\s+/g, ' ').trim();
}

/** Turns a sentence fragment from the server into a sentence, with a capital letter and a full stop. */
export function sentence(text: string): string {
  const capitalised = text.charAt(0).toUpperCase() + text.slice(1);
  return /[\p{L}\p{N})]$/u.test(capitalised) ? `${capitalised}.` : capitalised;
}
