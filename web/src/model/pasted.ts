// Formatted clipboard content arrives both as text and as HTML. The text is pasted; the HTML only identifies links and
// bold words. The HTML is scanned as a string, because the page's security policy forbids parsing HTML.
import { safeLink } from './inline.ts';
import { plainText } from './text.ts';

const MARKED = /<(a|b|strong|span)\b([^>]*)>/gi;
const HREF = /\bhref="([^"]*)"/i;
const WEIGHT = /font-weight:\s*(\w+)/i;
/** Detects source code. Editors make keywords bold, and adding marks would break the code. */
const CODE = /<pre\b|monospace/i;
const ENTITIES: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'", nbsp: ' ' };
/** Longer HTML is ignored. The HTML of an entire document can contain megabytes of styles. */
export const MAX_HTML_LENGTH = 200_000;
const MAX_MARKS = 50;

const decoded = (html: string): string => html.replace(/&(#?\w+);/g, (all, name: string) => ENTITIES[name] ?? all);
export const textOfHtml = (html: string): string => decoded(html.replace(/<[^>]*>/g, '')).replace(/\s+/g, ' ');

/** Adds marks for links and bold words to the text. A mark is skipped if it would change the rendered plain text. */
export function withMarks(text: string, html: string): string {
  if (html.length > MAX_HTML_LENGTH || CODE.test(html)) return text;
  const rendered = plainText(text);
  let [done, rest, after, tried] = ['', text, 0, 0];
  for (const { 0: tag, 1: name = '', 2: attributes = '', index } of html.matchAll(MARKED)) {
    const mark = markOf(name.toLowerCase(), attributes);
    if (!mark || index < after) continue;
    const end = html.indexOf(`</${name}>`, index);
    const words = textOfHtml(html.slice(index + tag.length, Math.max(end, 0))).trim();
    if (!words || ++tried > MAX_MARKS) continue;
    // The same words may occur earlier without formatting.
    const earlier = textOfHtml(html.slice(after, index)).split(words).length;
    const parts = rest.split(words);
    if (parts.length <= earlier) continue;
    const marked = done + parts.slice(0, earlier).join(words) + mark(words);
    const others = parts.slice(earlier).join(words);
    if (plainText(marked + others) === rendered) [done, rest, after] = [marked, others, end];
  }
  return done + rest;
}

function markOf(name: string, attributes: string): ((words: string) => string) | undefined {
  if (name === 'a') {
    const href = safeLink(decoded(HREF.exec(attributes)?.[1] ?? ''));
    // A bare URL is already a link.
    return href ? words => (safeLink(words) ? words : `[${words}](${href})`) : undefined;
  }
  // Some word processors wrap everything in a <b> that is not bold, and put bold text in a <span>.
  const weight = WEIGHT.exec(attributes)?.[1] ?? (name === 'span' ? 'normal' : 'bold');
  return /^(bold|[6-9]00)/.test(weight) ? words => `**${words}**` : undefined;
}
