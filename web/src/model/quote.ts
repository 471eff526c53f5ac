// References to other messages. A quote is a copy; a linked message is loaded with each reader's own permissions.
import type { FileJson } from '../gen/hansard/v1/event_pb.ts';
import { captionOf } from './files.ts';
import { linkTo } from './formatting.ts';
import type { Inline } from './inline.ts';
import { type Block, blocksOf, byteLength, MAX_TEXT_BYTES } from './text.ts';

export interface Quoted {
  author: string;
  address: string;
  text: string;
  files?: readonly FileJson[] | undefined;
}

/**
 * Builds the text that forwards a message. If it is too long, the quote is truncated, never the link or the comment.
 */
export function quoteOf(
  { author, address, text, files = [] }: Quoted,
  comment = '',
  maxBytes = MAX_TEXT_BYTES,
): string {
  const head = `> ${linkTo(address, author)}:\n`;
  const tail = comment && `\n\n${comment}`;
  const caption = captionOf(text, files);
  const lines = [...(caption ? caption.split(/\r\n?|\n/) : []), ...files.map(({ name }) => `📎 ${name}`)];
  const body = lines.map(line => (line ? `> ${line}` : '>')).join('\n');
  if (byteLength(head + body + tail) <= maxBytes) return head + body + tail;
  const buffer = new Uint8Array(Math.max(2, maxBytes - byteLength(`${head}…${tail}`)));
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
