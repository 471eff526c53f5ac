// What is copied from a page, a mail or a document comes twice: as text, and as HTML. The text is what is pasted; the HTML only says which of
// its words are links, or bold. It is looked through as a string: the page lets nothing parse HTML.
import { safeLink } from './inline.ts';
import { plainText } from './text.ts';

const MARKED = /<(a|b|strong|span)\b([^>]*)>/gi;
const HREF = /\bhref="([^"]*)"/i;
const WEIGHT = /font-weight:\s*(\w+)/i;
/** Editors make the keywords of a program bold, and it would not run with marks in it. */
const CODE = /<pre\b|monospace/i;
const ENTITIES: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'", nbsp: ' ' };
/** Whole documents bring megabytes of styles along. */
export const LONGEST_HTML = 200_000;
const MOST_MARKS = 50;

const decoded = (html: string): string => html.replace(/&(#?\w+);/g, (all, name: string) => ENTITIES[name] ?? all);
export const wordsOf = (html: string): string => decoded(html.replace(/<[^>]*>/g, '')).replace(/\s+/g, ' ');

/** The text with the marks for its links and its bold words. A mark by which it would read otherwise is left out. */
export function withMarks(text: string, html: string): string {
  if (html.length > LONGEST_HTML || CODE.test(html)) return text;
  const reads = plainText(text);
  let [done, rest, after, tried] = ['', text, 0, 0];
  for (const { 0: tag, 1: name = '', 2: attributes = '', index } of html.matchAll(MARKED)) {
    const mark = markOf(name.toLowerCase(), attributes);
    if (!mark || index < after) continue;
    const end = html.indexOf(`</${name}>`, index);
    const words = wordsOf(html.slice(index + tag.length, Math.max(end, 0))).trim();
    if (!words || ++tried > MOST_MARKS) continue;
    // The same words may stand before without a mark.
    const earlier = wordsOf(html.slice(after, index)).split(words).length;
    const parts = rest.split(words);
    if (parts.length <= earlier) continue;
    const marked = done + parts.slice(0, earlier).join(words) + mark(words);
    const others = parts.slice(earlier).join(words);
    if (plainText(marked + others) === reads) [done, rest, after] = [marked, others, end];
  }
  return done + rest;
}

function markOf(name: string, attributes: string): ((words: string) => string) | undefined {
  if (name === 'a') {
    const href = safeLink(decoded(HREF.exec(attributes)?.[1] ?? ''));
    // An address is a link by itself.
    return href ? words => (safeLink(words) ? words : `[${words}](${href})`) : undefined;
  }
  // Some word processors put all into a <b> that is not bold, and what is into a <span>.
  const weight = WEIGHT.exec(attributes)?.[1] ?? (name === 'span' ? 'normal' : 'bold');
  return /^(bold|[6-9]00)/.test(weight) ? words => `**${words}**` : undefined;
}
