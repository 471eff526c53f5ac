// Parses inline markup: emphasis, code and links. A mark is consumed only if it is unambiguous, because most users type
// these characters for other purposes: `2*3*4`, `__init__.py`, `\\server\_new`, or a backtick as an apostrophe.
import { characterAt, characterBefore, isOfWord, isUnspaced } from './letters.ts';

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
/** The maximum nesting depth of marks. */
const DEEPEST = 6;
/** Matches the possible start of an inline element. */
const SPECIAL = /[`*_~[!]|https?:\/\/|www\.|@/giu;
/** Characters that join the parts of a path, an address or a formula. A mark does not start after them. */
export const GOES_ON = /[\\/.=@#&%$]/;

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
  let plain = 0;
  /** Marks that have no closing mark in the rest of the text. */
  const open = new Set<string>();
  const add = (from: number, to: number, inline: Inline): void => {
    if (from > plain) found.push({ kind: 'text', text: text.slice(plain, from) });
    found.push(inline);
    plain = to;
  };
  for (let from = 0; ; ) {
    // Recursive calls share this regular expression, so its position must be set again.
    SPECIAL.lastIndex = from;
    const next = SPECIAL.exec(text);
    if (!next) break;
    const at = next.index;
    const [mark] = next;
    from = SPECIAL.lastIndex;
    const taken =
      mark === '`'
        ? code(text, at)
        : mark === '[' || mark === '!'
          ? namedLink(text, at, open, depth)
          : mark === '@'
            ? mail(text, at, plain)
            : mark.length > 1
              ? address(text, at)
              : depth < DEEPEST && emphasis(text, at, open, depth);
    if (!taken) {
      // Skip a run of marks as a unit, for example a line of underscores.
      if ('`*_~'.includes(mark)) while (text[from] === mark) from++;
      continue;
    }
    add(taken.from ?? at, taken.to, taken.inline);
    from = taken.to;
  }
  if (plain < text.length) found.push({ kind: 'text', text: text.slice(plain) });
  return found;
}

interface Taken {
  from?: number;
  to: number;
  inline: Inline;
}

/** Whether a mark may open here, which requires that it does not continue the preceding word. */
function begins(text: string, at: number): boolean {
  const before = characterBefore(text, at);
  return !isOfWord(before) && !GOES_ON.test(before);
}

function ends(text: string, at: number): boolean {
  const after = characterAt(text, at);
  return !isOfWord(after) && !(GOES_ON.test(after) && isOfWord(characterAt(text, at + 1)));
}

function code(text: string, at: number): Taken | undefined {
  const mark = (/^`+/.exec(text.slice(at, at + 9)) as RegExpExecArray)[0];
  if (!begins(text, at)) return undefined;
  for (let to = text.indexOf(mark, at + mark.length); to > 0; to = text.indexOf(mark, to + 1)) {
    const after = to + mark.length;
    if (text[to - 1] === '`' || text[after] === '`') continue;
    const inside = text.slice(at + mark.length, to);
    if (!inside.trim() || inside.includes('\n\n') || isOfWord(characterAt(text, after))) return undefined;
    return { to: after, inline: { kind: 'code', text: mark.length > 1 ? inside.trim() : inside } };
  }
  return undefined;
}

function emphasis(text: string, at: number, open: Set<string>, depth: number): Taken | undefined {
  const [mark, kind] = MARKS.find(([mark]) => text.startsWith(mark, at)) ?? [];
  if (!mark || open.has(mark) || !begins(text, at)) return undefined;
  const start = at + mark.length;
  const isBoth = text.startsWith('***', at) && text[at + 3] !== '*';
  if (!isBoth && (text[start] === mark[0] || text[start] === undefined)) return undefined;
  if (/\s/.test(text[start] as string)) return undefined;
  for (let to = text.indexOf(mark, start + 1); to > 0; to = text.indexOf(mark, to + 1)) {
    // In a run of three asterisks, the last two are the closing mark.
    if (isBoth && text.startsWith('***', to)) to++;
    else if (text[to + mark.length] === mark[0] || text[to - 1] === mark[0]) continue;
    if (/[\s\\]/.test(text[to - 1] as string) || !ends(text, to + mark.length)) continue;
    const inside = text.slice(start, to);
    if (inside.includes('\n\n')) return undefined;
    return { to: to + mark.length, inline: { kind: kind as 'em', inside: inlinesOf(inside, depth + 1) } };
  }
  open.add(mark);
  return undefined;
}

/** Matches `[label](url)`. An image is shown only as a link, because loading it would reveal the reader to its host. */
const NAMED = /!?\[((?:[^[\]\n]|\[[^[\]\n]{0,99}\]){1,400})\]\(((?:[^\s()]|\([^\s()]{0,99}\)){1,2000})\)/y;
/** A bot that does not know the site's origin links to a room, a message or a thread with a relative path. */
const ROOM_PATH = /^\/rooms\/[0-9a-f]{32}(?:\/\d+(?:\?thread)?)?$/;

function namedLink(text: string, at: number, open: Set<string>, depth: number): Taken | undefined {
  if (open.has('[')) return undefined;
  if (text.indexOf('](', at) < 0) open.add('[');
  NAMED.lastIndex = at;
  const [whole = '', words = '', href = ''] = NAMED.exec(text) ?? [];
  if (!safeLink(href) && !ROOM_PATH.test(href)) return undefined;
  // Links cannot be nested, so keep only the text of an inner link.
  const inside = inlinesOf(words, depth + 1).map(inline => (inline.kind === 'link' ? inline.inside : inline));
  return { to: at + whole.length, inline: { kind: 'link', href, inside: inside.flat() } };
}

/** Characters that end a URL, in any script. */
const END = /[\s<>"“”„‘‚«»‹›，。、；：！？（）【】「」『』《》〈〉…]/u;

function address(text: string, at: number): Taken | undefined {
  if (isOfWord(characterBefore(text, at)) || characterBefore(text, at) === '/') return undefined;
  let to = at;
  for (; to < text.length && !END.test(text[to] as string); to++) {
    // In scripts without spaces, the sentence continues directly after the URL.
    if (to > at && /[A-Za-z0-9]/.test(text[to - 1] as string) && isUnspaced(characterAt(text, to))) break;
  }
  let shown = text.slice(at, to);
  for (let last = ''; last !== shown; ) {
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

const LOCAL = /[\p{L}\p{M}\p{N}._'+-]/u;
const DOMAIN = /@((?:[\p{L}\p{M}\p{N}-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]*\p{L})/uy;

/**
 * Parses the e-mail address around an `@`. Partial matches are rejected, since they would address the wrong recipient.
 */
function mail(text: string, at: number, after: number): Taken | undefined {
  let from = at;
  for (let last = characterBefore(text, from); from > after && LOCAL.test(last) && !isUnspaced(last); ) {
    from -= last.length;
    last = characterBefore(text, from);
  }
  while (from < at && /['.+-]/.test(text[from] as string)) from++;
  DOMAIN.lastIndex = at;
  const domain = DOMAIN.exec(text)?.[1] ?? '';
  // The sentence may continue without a space.
  const letters = [...domain];
  const glued = letters.findIndex(isUnspaced);
  const host = glued < 0 ? domain : letters.slice(0, glued).join('');
  const to = at + 1 + host.length;
  if (from === at || !/\.\p{L}{2,}$/u.test(host) || /[.'+-]/.test(text[at - 1] as string)) return undefined;
  if (/[!#$%&*/=?^`{|}~\\@]/.test(characterBefore(text, from)) || /^[:/@]\S/.test(text.slice(to, to + 2)))
    return undefined;
  const shown = text.slice(from, to);
  return { from, to, inline: { kind: 'link', href: `mailto:${shown}`, inside: [{ kind: 'text', text: shown }] } };
}
