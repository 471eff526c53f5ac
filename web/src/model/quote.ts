// References to other messages. A quote is a copy; a linked message is loaded with each reader's own permissions.
import type { FileJson } from '../gen/hansard/v1/event_pb.ts';
import { linkTo } from './formatting.ts';
import type { Inline } from './inline.ts';
import { type Block, blocksOf, byteLength, MAX_TEXT_BYTES, plainText } from './text.ts';

/**
 * The origin of a quote's link if external users can read it, because they must not learn an internal router's address.
 * It is a reserved name that never resolves. The web client replaces it with its own origin.
 */
export const HIDDEN_ORIGIN = 'https://hansard.invalid';

export interface Quoted {
  author: string;
  address: string;
  text: string;
  /** The files to list by name. */
  files?: readonly FileJson[] | undefined;
  /** When and where a forwarded message was written. The name is left out if the recipients should not learn it. */
  source?: { time: number; roomName?: string | undefined };
  /** The name of the messenger from which the message was imported. */
  messenger?: string | undefined;
}

export interface QuoteHead {
  author: string;
  href: string;
  roomName?: string | undefined;
  time?: number | undefined;
  messenger?: string | undefined;
}

/** What follows the author's link. It is the same in all languages, and readable in clients that do not parse it. */
const SOURCE = /^(?: \((?:#(.+), )?(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC\))?(?: \(imported from ([A-Za-z]+)\))?:(?:\n|$)/;

/** Escapes the marks in a name, if they would take effect. */
const literal = (name: string): string =>
  plainText(name) === name ? name : name.replace(/(?<![\p{L}\p{N}\\/.=@#&%$*_~`])[*_~`]|(?<=\])\((?=http)/gu, '\\$&');

function sourceOf({ time, roomName }: NonNullable<Quoted['source']>): string {
  const utc = new Date(time).toISOString().slice(0, 16).replace('T', ' ');
  return ` (${roomName ? `${literal(`#${roomName}`)}, ` : ''}${utc} UTC)`;
}

const wordsOf = (inlines: Inline[]): string =>
  inlines.map(inline => ('inside' in inline ? wordsOf(inline.inside) : inline.text)).join('');

/** Splits the blocks of a quote into the first line that `quoteOf` writes, and the quoted message. */
export function splitQuote([first, ...others]: Block[]): [head: QuoteHead, blocks: Block[]] | undefined {
  const [link, ...inlines] = first?.kind === 'paragraph' ? first.inside : [];
  if (link?.kind !== 'link') return undefined;
  const end = inlines.findIndex(inline => inline.kind === 'text' && inline.text.includes('\n'));
  const line = wordsOf(end < 0 ? inlines : inlines.slice(0, end + 1));
  const [match, roomName, day, clock, messenger] = SOURCE.exec(line) ?? [];
  const time = day ? Date.parse(`${day}T${clock}Z`) : undefined;
  if (!match || Number.isNaN(time)) return undefined;
  const inside: Inline[] = end < 0 ? [] : [{ kind: 'text', text: line.slice(match.length) }, ...inlines.slice(end + 1)];
  const head = { author: wordsOf(link.inside), href: link.href, roomName, time, ...(messenger && { messenger }) };
  return [head, end < 0 ? others : [{ kind: 'paragraph', inside }, ...others]];
}

/**
 * Builds the text that forwards a message. If it is too long, the quote is truncated, never the link or the comment.
 */
export function quoteOf(
  { author, address, text, files = [], source, messenger }: Quoted,
  comment = '',
  maxBytes = MAX_TEXT_BYTES,
): string {
  const imported = messenger ? ` (imported from ${messenger})` : '';
  const head = `> ${linkTo(address, author)}${source ? sourceOf(source) : ''}${imported}:`;
  const tail = comment && `\n\n${comment}`;
  const lines = [...(text ? text.split(/\r\n?|\n/) : []), ...files.map(({ name }) => `📎 ${literal(name ?? '')}`)];
  const body = lines.map(line => (line ? `\n> ${line}` : '\n>')).join('');
  if (byteLength(head + body + tail) <= maxBytes) return head + body + tail;
  const buffer = new Uint8Array(Math.max(3, maxBytes - byteLength(`${head}…${tail}`)));
  const { read } = new TextEncoder().encodeInto(body, buffer);
  return `${head}${body.slice(0, read).replace(/\n$/, '')}…${tail}`;
}

/** Returns the URLs that a text links to. Links in quotes are skipped, because a quote already shows its message. */
export function linksIn(text: string): string[] {
  const ofInline = (inline: Inline): string[] =>
    inline.kind === 'link' ? [inline.href] : 'inside' in inline ? inline.inside.flatMap(ofInline) : [];
  const ofBlock = (block: Block): string[] => {
    if (block.kind === 'list') return block.items.flatMap(({ blocks }) => blocks.flatMap(ofBlock));
    return 'inside' in block ? block.inside.flatMap(ofInline) : [];
  };
  return [...new Set(blocksOf(text).flatMap(ofBlock))];
}
