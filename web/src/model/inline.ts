// Parses inline markup: emphasis, code and links. A mark is consumed only if it is unambiguous, because most users type
// these characters for other purposes: `2*3*4`, `__init__.py`, `\\server\_new`, or a backtick as an apostrophe.
// platform/slack writes this Markdown, so its escapes must follow the rules here.
import { characterAt, characterBefore, isUnspaced, isWordCharacter } from './word-boundaries.ts';

export type Inline =
  | { kind: 'text'; text: string }
  | { kind: 'strong' | 'em' | 'del'; inside: Inline[] }
  | { kind: 'code'; text: string }
  | { kind: 'link'; href: string; inside: Inline[] };

const MARKS = [
  ['**', 'strong'],
  ['*', 'em'],
  ['_', 'em'],
  ['~~', 'del'],
] as const;
const MAX_DEPTH = 6;
/** Matches the possible start of an inline element. */
const SPECIAL = /[`*_~[!\\]|https?:\/\/|www\.|@/giu;
/** Characters that join the parts of a path, an address or a formula. A mark does not start after them. */
export const JOINER = /[\\/.=@#&%$]/;

/** Returns `href` if its protocol is allowed in links. Other URLs stay plain text. */
export function safeLink(href: string): string | undefined {
  try {
    const { protocol } = new URL(href);
    return ['http:', 'https:', 'mailto:'].includes(protocol) ? href : undefined;
  } catch {
    return undefined;
  }
}

export function inlinesOf(text: string, depth = 0): Inline[] {
  const found: Inline[] = [];
  let plainStart = 0;
  /** Marks that have no closing mark in the rest of the text. */
  const unclosed = new Set<string>();
  /** Marks that have been escaped. */
  const escapedMarks = new Set<string>();
  const add = (from: number, to: number, inline: Inline): void => {
    if (from > plainStart) found.push({ kind: 'text', text: text.slice(plainStart, from) });
    found.push(inline);
    plainStart = to;
  };
  for (let from = 0; ;) {
    // Recursive calls share this regular expression, so its position must be set again.
    SPECIAL.lastIndex = from;
    const next = SPECIAL.exec(text);
    if (!next) break;
    const at = next.index;
    const [mark] = next;
    from = SPECIAL.lastIndex;
    const parsed =
      mark === '`'
        ? code(text, at)
        : mark === '\\'
          ? escaped(text, at, escapedMarks)
          : mark === '[' || mark === '!'
            ? namedLink(text, at, unclosed, depth)
            : mark === '@'
              ? emailLink(text, at, plainStart)
              : mark.length > 1
                ? bareLink(text, at)
                : depth < MAX_DEPTH && (singleTildes(text, at, depth) ?? emphasis(text, at, unclosed, depth));
    if (!parsed) {
      // Skip a run of marks as a unit, for example a line of underscores.
      if ('`*_~\\'.includes(mark)) while (text[from] === mark) from++;
      continue;
    }
    add(parsed.from ?? at, parsed.to, parsed.inline);
    from = parsed.to;
  }
  if (plainStart < text.length) found.push({ kind: 'text', text: text.slice(plainStart) });
  return found;
}

interface Parsed {
  from?: number;
  to: number;
  inline: Inline;
}

/** Whether a mark may open here, which requires that it does not continue the preceding word. */
function canOpen(text: string, at: number): boolean {
  const before = characterBefore(text, at);
  // A variation selector belongs to an emoji.
  return before === '\ufe0f' || (!isWordCharacter(before) && !JOINER.test(before));
}

function canClose(text: string, at: number): boolean {
  const after = characterAt(text, at);
  return !isWordCharacter(after) && !(JOINER.test(after) && isWordCharacter(characterAt(text, at + 1)));
}

/** Backslashes before a mark, except in a Windows path, a file pattern or the shrug emoticon. */
const ESCAPED_MARK = /(?<!\b[a-z]:|¯|(?<!\S)[*~]+|\\[\p{L}\p{N}].{0,99}\S)\\(\\*([*_~`])\2*)/iuy;
/** Backslashes before the start of a block or an emoji name, or before the part that would complete a link. */
const ESCAPED_SIGN =
  /(?:(?<!\S)(?=\\+[#>+|:-])|(?<=(?<!\S)\d+)(?=\\+\. )|(?=\\+!\[)|(?<=\])(?=\\+\((?:http|mailto|\/rooms)))\\(\\*.)/iy;

/**
 * Hides one backslash where markup could start. Elsewhere a backslash is text, except before the closing mark of
 * `\*text\*`.
 */
function escaped(text: string, at: number, marks: Set<string>): Parsed | undefined {
  ESCAPED_MARK.lastIndex = ESCAPED_SIGN.lastIndex = at;
  const [, shown, mark = ''] = ESCAPED_MARK.exec(text) ?? ESCAPED_SIGN.exec(text) ?? [];
  if (!shown) return undefined;
  const to = at + 1 + shown.length;
  if (mark && !canOpen(text, at) && !(marks.has(shown.charAt(0)) && canClose(text, to))) return undefined;
  if (shown[0] === mark) marks.add(mark);
  return { to, inline: { kind: 'text', text: shown } };
}

/** Matches Slack's `~text~` between spaces or punctuation, but not `~/a`, `~ann/a~` or `~5 (~€6)`. */
const SINGLE_TILDES = /(?<![^\s(*_"“„])~(?!\s|\/|[a-z.][\w.-]*\/)([^~\n]*[^\s~\\(])~(?![^\s.,;:!?)*_"“”])/y;

function singleTildes(text: string, at: number, depth: number): Parsed | undefined {
  SINGLE_TILDES.lastIndex = at;
  const [, inside] = SINGLE_TILDES.exec(text) ?? [];
  return inside
    ? { to: at + inside.length + 2, inline: { kind: 'del', inside: inlinesOf(inside, depth + 1) } }
    : undefined;
}

function code(text: string, at: number): Parsed | undefined {
  const mark = (/^`+/.exec(text.slice(at, at + 9)) as RegExpExecArray)[0];
  if (!canOpen(text, at)) return undefined;
  for (let to = text.indexOf(mark, at + mark.length); to > 0; to = text.indexOf(mark, to + 1)) {
    const after = to + mark.length;
    if (text[to - 1] === '`' || text[after] === '`') continue;
    const inside = text.slice(at + mark.length, to);
    if (!inside.trim() || inside.includes('\n\n') || isWordCharacter(characterAt(text, after))) return undefined;
    return { to: after, inline: { kind: 'code', text: mark.length > 1 ? inside.trim() : inside } };
  }
  return undefined;
}

function emphasis(text: string, at: number, unclosed: Set<string>, depth: number): Parsed | undefined {
  const [mark, kind] = MARKS.find(([mark]) => text.startsWith(mark, at)) ?? [];
  if (!mark || unclosed.has(mark) || !canOpen(text, at)) return undefined;
  const start = at + mark.length;
  const isBoth = text.startsWith('***', at) && text[at + 3] !== '*';
  if (!isBoth && (text[start] === mark[0] || text[start] === undefined)) return undefined;
  if (/\s/.test(text[start] as string)) return undefined;
  for (let to = text.indexOf(mark, start + 1); to > 0; to = text.indexOf(mark, to + 1)) {
    // In a run of three asterisks, the last two are the closing mark.
    if (isBoth && text.startsWith('***', to)) to++;
    else if (text[to + mark.length] === mark[0] || text[to - 1] === mark[0]) continue;
    if (/[\s\\]/.test(text[to - 1] as string) || !canClose(text, to + mark.length)) continue;
    const inside = text.slice(start, to);
    if (inside.includes('\n\n')) return undefined;
    return { to: to + mark.length, inline: { kind: kind as 'em', inside: inlinesOf(inside, depth + 1) } };
  }
  unclosed.add(mark);
  return undefined;
}

/** Matches `[label](url)`. An image is shown only as a link, because loading it would reveal the reader to its host. */
const NAMED_LINK = /!?\[((?:[^[\]\n]|\[[^[\]\n]{0,99}\]){1,400})\]\(((?:[^\s()]|\([^\s()]{0,99}\)){1,2000})\)/y;
/** A bot that does not know the site's origin links to a room, a message or a thread with a relative path. */
const ROOM_PATH = /^\/rooms\/[0-9a-f]{32}(?:\/\d+(?:\?thread)?)?$/;

function namedLink(text: string, at: number, unclosed: Set<string>, depth: number): Parsed | undefined {
  if (unclosed.has('[')) return undefined;
  if (text.indexOf('](', at) < 0) unclosed.add('[');
  NAMED_LINK.lastIndex = at;
  const [match = '', label = '', href = ''] = NAMED_LINK.exec(text) ?? [];
  if (!safeLink(href) && !ROOM_PATH.test(href)) return undefined;
  // Links cannot be nested, so keep only the text of an inner link.
  const inside = inlinesOf(label, depth + 1).map(inline => (inline.kind === 'link' ? inline.inside : inline));
  return { to: at + match.length, inline: { kind: 'link', href, inside: inside.flat() } };
}

/** Characters that end a URL, in any script. */
const URL_END = /[\s<>"“”„‘‚«»‹›，。、；：！？（）【】「」『』《》〈〉…]/u;

function bareLink(text: string, at: number): Parsed | undefined {
  if (isWordCharacter(characterBefore(text, at)) || characterBefore(text, at) === '/') return undefined;
  let to = at;
  for (; to < text.length && !URL_END.test(text[to] as string); to++) {
    // In scripts without spaces, the sentence continues directly after the URL.
    if (to > at && /[A-Za-z0-9]/.test(text[to - 1] as string) && isUnspaced(characterAt(text, to))) break;
  }
  let shown = text.slice(at, to);
  for (let last = ''; last !== shown;) {
    last = shown;
    shown = shown.replace(/[.,:;!?'’*_~|]+$/u, '');
    if (/[)\]}]$/.test(shown) && !isBalanced(shown)) shown = shown.slice(0, -1);
  }
  const href = /^www/i.test(shown) ? `http://${shown}` : shown;
  if (!safeLink(href) || !/^https?:\/\/[^/]*[\p{L}\p{N}]/iu.test(href) || /^www\.?[^.]*$/i.test(shown))
    return undefined;
  return { to: at + shown.length, inline: { kind: 'link', href, inside: [{ kind: 'text', text: shown }] } };
}

function isBalanced(text: string): boolean {
  const close = text.at(-1) as string;
  const open = { ')': '(', ']': '[', '}': '{' }[close] as string;
  return text.split(open).length >= text.split(close).length;
}

const LOCAL_PART = /[\p{L}\p{M}\p{N}._'+-]/u;
const DOMAIN = /@((?:[\p{L}\p{M}\p{N}-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]*\p{L})/uy;

/**
 * Parses the e-mail address around an `@`. Partial matches are rejected, since they would address the wrong recipient.
 */
function emailLink(text: string, at: number, after: number): Parsed | undefined {
  let from = at;
  for (let last = characterBefore(text, from); from > after && LOCAL_PART.test(last) && !isUnspaced(last);) {
    from -= last.length;
    last = characterBefore(text, from);
  }
  while (from < at && /['.+-]/.test(text[from] as string)) from++;
  DOMAIN.lastIndex = at;
  const domain = DOMAIN.exec(text)?.[1] ?? '';
  // The sentence may continue without a space.
  const letters = [...domain];
  const unspacedAt = letters.findIndex(isUnspaced);
  const host = unspacedAt < 0 ? domain : letters.slice(0, unspacedAt).join('');
  const to = at + 1 + host.length;
  if (from === at || !/\.\p{L}{2,}$/u.test(host) || /[.'+-]/.test(text[at - 1] as string)) return undefined;
  if (/[!#$%&*/=?^`{|}~\\@]/.test(characterBefore(text, from)) || /^[:/@]\S/.test(text.slice(to, to + 2)))
    return undefined;
  const shown = text.slice(from, to);
  return { from, to, inline: { kind: 'link', href: `mailto:${shown}`, inside: [{ kind: 'text', text: shown }] } };
}
