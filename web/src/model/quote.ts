// Messages within messages: a quote, which is a copy, and a link, whose message each reader reads by their own rights.
import type { FileJson } from '../gen/hansard/v1/event_pb.ts';
import { saidWith } from './files.ts';
import { linkTo } from './formatting.ts';
import type { Inline } from './inline.ts';
import { type Block, blocksOf, bytesOf, MOST_BYTES } from './text.ts';

export interface Quoted {
  author: string;
  address: string;
  text: string;
  files?: readonly FileJson[] | undefined;
}

/** The text of a message that forwards another. What would not fit is cut from the quote, never from its link or the comment. */
export function quoteOf({ author, address, text, files = [] }: Quoted, comment = '', mostBytes = MOST_BYTES): string {
  const head = `> ${linkTo(address, author)}:\n`;
  const tail = comment && `\n\n${comment}`;
  const said = saidWith(text, files);
  const lines = [...(said ? said.split(/\r\n?|\n/) : []), ...files.map(({ name }) => `📎 ${name}`)];
  const body = lines.map(line => (line ? `> ${line}` : '>')).join('\n');
  if (bytesOf(head + body + tail) <= mostBytes) return head + body + tail;
  const space = new Uint8Array(Math.max(2, mostBytes - bytesOf(`${head}…${tail}`)));
  const { read } = new TextEncoder().encodeInto(body, space);
  return `${head}${body.slice(0, read).replace(/\n$/, '')}…${tail}`;
}

/** The addresses that a text links to. Those in quotes are left out, as a quote shows its message already. */
export function linksIn(text: string): string[] {
  const ofInline = (inline: Inline): string[] =>
    inline.kind === 'link' ? [inline.href] : 'inside' in inline ? inline.inside.flatMap(ofInline) : [];
  const ofBlock = (block: Block): string[] => {
    if (block.kind === 'list') return block.items.flatMap(({ blocks }) => blocks.flatMap(ofBlock));
    return 'inside' in block ? block.inside.flatMap(ofInline) : [];
  };
  return [...new Set(blocksOf(text).flatMap(ofBlock))];
}
